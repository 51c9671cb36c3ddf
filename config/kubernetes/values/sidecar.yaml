# ippool beside a hypervisor, which asks it for the addresses of its VMs at http://127.0.0.1:8080.
terminationGracePeriodSeconds: 120 # to shut the VMs down
hypervisor:
  containers:
    # Yours takes the place of this one.
    - name: hypervisor
      image: registry.example.com/hypervisor:1
      env:
        - name: IPPOOL_URL # for config/vm-hook.sh
          value: http://127.0.0.1:8080
      securityContext:
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        capabilities:
          drop: [ALL]
      resources:
        requests: { cpu: '1', memory: 2Gi }
        # /dev/kvm, from the device plugin of KubeVirt: no container needs privileges for it.
        limits: { memory: 2Gi, devices.kubevirt.io/kvm: '1' }
      volumeMounts:
        - name: tmp # for the VMs' sockets and logs
          mountPath: /tmp
  volumes:
    - name: tmp
      emptyDir: {}
