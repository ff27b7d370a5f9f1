# The ways to write a process, and keys that AS only warns of.
name: my_tools
services:
  cleared:
    image: tool
    entrypoint: []
    command: []
    healthcheck: {disable: true}
    tty: true
    cap_drop: [NET_RAW]
    tmpfs: [/tmp]
    labels: {team: tools}
  replaced:
    extends: {service: base}
    profiles: [production]
    entrypoint: sh -c "echo $$HOME"
    user: "12:34"
    mem_limit: 32m
    cpus: 0.1
    healthcheck: {interval: 1s}
    deploy: {replicas: 2}
  base:
    image: tool:2
    expose: [9000]
    environment: [A=1, B=two words]
  confined:
    image: tool
    read_only: true
    tmpfs: ["/tmp:size=1m"]
    volumes: [{type: tmpfs, target: /run}]
    cap_drop: [ALL]
    cap_add: [cap_chown, NET_ADMIN]
    security_opt: ["no-new-privileges:true"]
  seed:
    image: tool
    restart: "no"
  sources:
    image: tool
    profiles: [development]
    volumes: [".:/sources"]
