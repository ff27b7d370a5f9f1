name: hooks
x-report: &report [/bin/busybox, sh, -c, 'echo "$$STEP $$(id -u):$$(id -g) $$PWD $$MODE $$KEY" >>/out/log; chmod 666 /out/log; true']
services:
  app:
    image: shell:1
    command: [/bin/busybox, sh, -c, 'trap "echo stop >>/out/log; exit" TERM; sleep 600 & wait']
    user: "500:501"
    working_dir: /bin
    environment: {MODE: service}
    volumes: ["out:/out"]
    post_start:
      - {command: *report, user: "0", environment: {STEP: first}}
      - {command: *report, working_dir: /out, environment: [STEP=second, MODE=hook, "KEY=${PASSWORD}"]}
      - command: /bin/busybox sh -c 'echo "$$0" >>/out/log' "two words"
    pre_stop:
      - {command: *report, user: "7:8", environment: {STEP: third, KEY: "${PASSWORD}"}}
      - {command: *report, environment: {STEP: fourth}}
volumes:
  out:
