# Only asctl gets this file. The test must report each of its keys.
services:
  app:
    image: wrong:1
    entrypoint: [/standin]
    command: [serve, wrong]
    environment: {MODE: wrong, ADDED: ""}
    user: "7"
    working_dir: /wrong
    stop_signal: SIGQUIT
    stop_grace_period: 2s
    cpus: 0.5
    mem_limit: 64m
    healthcheck: {test: [CMD, /standin, wrong]}
    volumes: ["wrong:/data", "./compose.yaml:/etc/app.conf"]
volumes:
  wrong:
