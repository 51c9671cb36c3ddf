// The files of config/ that setup installs. The bundle contains them as text.
export { default as AGENT_UNIT } from '../../../config/ippool-agent.service';
export { default as BACKUP_UNIT } from '../../../config/ippool-backup.service';
export { default as BACKUP_TIMER } from '../../../config/ippool-backup.timer';
export { default as CHECKSUM_UNIT } from '../../../config/ippool-checksum@.service';
export { default as DNSMASQ_UNIT } from '../../../config/ippool-dnsmasq@.service';
export { default as SERVICE_UNIT } from '../../../config/ippool.service';
export { default as LIBVIRT_HOOK } from '../../../config/libvirt/hook.sh';
export { default as PROXMOX_HOOK } from '../../../config/proxmox/hookscript.sh';
