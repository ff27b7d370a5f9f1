# Two web servers on OpenStack; docs/providers/openstack.md has the provider.
kind: Configuration
metadata:
  name: web
spec:
  provider: cloud
  image: debian-12
  instanceTypes: [{type: m1.small}, {type: m1.medium}]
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
