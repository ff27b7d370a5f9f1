# Machines on Incus or LXD that serve their own name. docs/providers/incus.md has the providers.
kind: Configuration
metadata: {name: web}
spec:
  provider: cloud
  image: debian
  cpuMillis: 1000
  memoryMib: 256
  ports: [8080]
  userData: |
    #cloud-config
    write_files:
      - path: /etc/systemd/system/web.service
        content: |
          [Service]
          ExecStart=python3 -m http.server 8080 --directory /srv
          [Install]
          WantedBy=multi-user.target
    runcmd:
      - hostname >/srv/index.html
      - systemctl enable --now web
---
kind: Group
metadata: {name: web}
spec:
  minSize: 1
  maxSize: 5
  configuration: web
  balancers: [{provider: edge, pool: web, port: 8080}]
  accessLists: [{provider: files, list: db}]
