# Two web servers on Hetzner Cloud; docs/providers/hetzner.md has the provider.
kind: Configuration
metadata:
  name: web
spec:
  provider: cloud
  image: debian-13
  instanceTypes: [{type: cx23}, {type: cpx22}, {type: cax21}]
  ports: [80]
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
  zones: [{zone: fsn1}, {zone: nbg1}]
