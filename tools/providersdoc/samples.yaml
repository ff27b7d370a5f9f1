# Settings with which each type of compute provider opens. No request is sent. Paths start in a temporary directory.
compute:
  docker: {type: docker}
  libvirt: {type: libvirt}
  process: {type: process, directory: process}
  sim: {type: sim, directory: sim}
  cli: {type: cli, commands: commands.yaml, env: {AWS_REGION: sample}}
  hetzner: {type: hetzner}
  incus: {type: incus}
  openstack: {type: openstack, cloud: sample, clouds-file: clouds.yaml}
  proxmox: {type: proxmox}
