name: shop
x-service: &service
  image: app
  stop_grace_period: 1s
  entrypoint: [sh, -c, "trap 'exit 0' TERM; busybox httpd -f -p 8080 -h /tmp & wait"]
  expose: [8080]
services:
  web:
    <<: *service
    environment: { RELEASE: "${RELEASE}" }
    x-as:
      hostnames: [shop.example.com]
      group:
        rollout: { checkpointDelay: 0s, bakeTime: 0s }
  db:
    <<: *service
    volumes: ["${DATA:-data}:/data"]
    x-as:
      group:
        rollout: { checkpointDelay: 0s, bakeTime: 0s }
        backup:
          cron: 0 0 29 2 *
          try: false
          dump: [sh, -c, "cat /data/rows || { echo '<img src=x id=injected>' >&2; exit 1; }"]
          restore: [sh, -c, "cat >/data/rows"]
  worker:
    <<: *service
    x-as:
      group:
        minSize: 1
        maxSize: 2
        busyCheck: { command: [sh, -c, test -e /tmp/busy] }
      rules:
        - { name: queue, load: { metric: { source: push, name: waiting }, perInstance: 10, period: 1s } }
      hooks:
        - {
            name: greet,
            transition: LAUNCHING,
            job: { inInstance: true, command: [sh, -c, "echo '<img src=x id=injected>'"] },
          }
volumes: { data: null, other: null }
