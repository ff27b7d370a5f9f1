services:
  app:
    image: right:1
    command: [serve]
    environment: {MODE: right}
    healthcheck: {test: [CMD, /standin, right], interval: 1s}
    volumes: ["right:/data", "./right.conf:/etc/app.conf"]
volumes:
  right:
