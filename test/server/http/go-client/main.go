// A client of go-ipam as its users write it: net/http with its defaults, and structs with the fields and the types that
// go-ipam's own tests use. It prints what it decoded; a value of another type is an error.
package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"time"
)

type network struct {
	ID          string    `json:"id"`
	CIDR        string    `json:"cidr"`
	Description string    `json:"description"`
	Tags        []string  `json:"tags"`
	CreatedAt   time.Time `json:"created_at"`
	UpdatedAt   time.Time `json:"updated_at"`
}

type allocation struct {
	ID          string     `json:"id"`
	NetworkID   string     `json:"network_id"`
	IP          string     `json:"ip"`
	EndIP       string     `json:"end_ip"`
	Hostname    string     `json:"hostname"`
	Description string     `json:"description"`
	Tags        []string   `json:"tags"`
	Status      string     `json:"status"`
	AllocatedAt time.Time  `json:"allocated_at"`
	ExpiresAt   *time.Time `json:"expires_at"`
	ReleasedAt  *time.Time `json:"released_at"`
}

type stats struct {
	NetworkID          string  `json:"network_id"`
	TotalIPs           uint64  `json:"total_ips"`
	AllocatedIPs       uint64  `json:"allocated_ips"`
	AvailableIPs       uint64  `json:"available_ips"`
	UtilizationPercent float64 `json:"utilization_percent"`
}

type auditEntry struct {
	ID        string    `json:"id"`
	Timestamp time.Time `json:"timestamp"`
	Action    string    `json:"action"`
	Resource  string    `json:"resource"`
	Details   string    `json:"details"`
	User      string    `json:"user"`
}

var api = os.Args[1] + "/api/v1"

// call sends a request and decodes the response into a value; nil: there is none.
func call(method, path string, body map[string]interface{}, into interface{}) {
	sent, err := json.Marshal(body)
	check(err)
	request, err := http.NewRequest(method, api+path, bytes.NewReader(sent))
	check(err)
	if body != nil {
		request.Header.Set("Content-Type", "application/json")
	}
	response, err := http.DefaultClient.Do(request)
	check(err)
	defer response.Body.Close()
	if response.StatusCode >= 300 {
		check(fmt.Errorf("%s %s: %s", method, path, response.Status))
	}
	if into != nil {
		check(json.NewDecoder(response.Body).Decode(into))
	}
}

func check(err error) {
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func main() {
	var net network
	call("POST", "/networks", map[string]interface{}{"cidr": "192.168.1.0/24", "tags": []string{"office"}}, &net)
	var networks []*network
	call("GET", "/networks", nil, &networks)
	var one, many allocation
	request := map[string]interface{}{"network_id": net.ID, "count": 1, "hostname": "web-server-01", "ttl": 3600}
	call("POST", "/allocations", request, &one)
	call("POST", "/allocations", map[string]interface{}{"network_id": net.ID, "count": 5}, &many)
	call("POST", "/allocations/"+one.ID+"/release", nil, nil)
	var allocations []*allocation
	call("GET", "/allocations?all=true&network_id="+net.ID, nil, &allocations)
	var usage stats
	call("GET", "/networks/"+net.ID+"/stats", nil, &usage)
	var entries []*auditEntry
	call("GET", "/audit?limit=4", nil, &entries)

	fmt.Println(net.CIDR, net.Tags, len(networks), one.IP, one.ExpiresAt.After(time.Now()), many.IP, many.EndIP)
	for _, a := range allocations {
		fmt.Println(a.IP, a.Status, a.ReleasedAt != nil)
	}
	fmt.Println(usage.TotalIPs, usage.AllocatedIPs)
	for _, entry := range entries {
		fmt.Println(entry.Action + ": " + entry.Details)
	}
}
