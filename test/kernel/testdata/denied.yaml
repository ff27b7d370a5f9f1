name: denied
services:
  files:
    image: busybox:1
    command: [httpd, -f, -p, "8080", -h, /etc]
    expose: [8080]
  client:
    image: busybox:1
    command: [sleep, "3600"]
