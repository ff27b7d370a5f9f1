# Web servers on Proxmox VE that follow their CPU; docs/providers/proxmox.md has the provider and the template.
kind: Configuration
metadata:
  name: web
spec:
  provider: pve
  image: debian-13
  cpuMillis: 2000
  memoryMib: 1024
  ports: [80]
  providerConfig: {diskGib: 10}
  userData: |
    #cloud-config
    packages: [nginx]
---
kind: Group
metadata:
  name: web
spec:
  configuration:
    name: web
  minSize: 2
  maxSize: 10
---
kind: Rule
metadata:
  name: cpu
  group: web
spec:
  targetTracking:
    metric: {source: provider, name: cpu_utilization}
    target: 70
