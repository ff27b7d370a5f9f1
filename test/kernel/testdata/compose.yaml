name: notes
services:
  web:
    image: busybox:1
    command: [sh, -c, "trap exit TERM; httpd -f -p 8080 -h /etc & wait"]
    expose: [8080]
    cpus: 0.2
    mem_limit: 64m
    x-as: {group: {defaultWarmup: 1s}}
  db:
    image: busybox:1
    command: [sh, -c, "trap exit TERM; httpd -f -p 8080 -h /data & wait"]
    expose: [8080]
    volumes: ["data:/data"]
    x-as: {group: {defaultWarmup: 1s}}
volumes:
  data:
