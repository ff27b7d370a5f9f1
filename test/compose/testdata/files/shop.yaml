# An application with its database, a migration and a proxy.
x-app: &app
  build: .
  image: registry.example.com/shop:${RELEASE:-1}
  env_file: [shop.env]
  environment: &variables
    DATABASE_URL: postgres://shop:${DB_PASSWORD}@db/shop
    PRICE: $$5
    DEBUG: false
    EMPTY: ""
    PASSED_ON:
    NOT_SET:

services:
  db:
    image: postgres:16@sha256:0000000000000000000000000000000000000000000000000000000000000000
    container_name: shop_database
    user: postgres
    command: -c 'application_name=my shop'
    shm_size: 128m
    stop_grace_period: 1m30s
    ulimits: {nofile: {soft: 2000, hard: 3000}, core: 0}
    secrets: [db-password, {source: db-password, target: /etc/db/password}]
    volumes: ["db_data:/var/lib/postgresql/data/", "./init.sh:/docker-entrypoint-initdb.d/init.sh"]
    healthcheck: {test: pg_isready -U $$USER, interval: 1s, timeout: 2500ms, retries: 20, start_period: 1m}
  migrate:
    <<: *app
    command: [manage, migrate]
    depends_on: {db: {condition: service_healthy}}
  web_app:
    <<: *app
    environment: {<<: *variables, PORT: 3000}
    init: true
    restart: unless-stopped
    working_dir: /srv/shop
    expose: [8000]
    volumes: ["uploads:/srv/uploads", "./cache:/srv/cache", /srv/scratch]
    depends_on: {migrate: {condition: service_completed_successfully}}
    healthcheck: {test: [CMD, ./check, --quick], interval: 1s, start_period: 5s, start_interval: 1s}
    deploy: {resources: {limits: {cpus: "0.25", memory: 96M}}}
  proxy:
    build: ./proxy
    hostname: shop.example.com
    stop_signal: SIGQUIT
    ports: ["8080:80"]
    extra_hosts: ["mail:192.0.2.7"]
    configs: [{source: limits, target: /etc/proxy/limits.conf}]
    volumes: ["uploads:/srv/uploads:ro", "./sites:/etc/proxy/sites:ro"]

volumes:
  db_data:
  uploads: {name: shop-uploads}
secrets:
  db-password: {file: keys/db}
configs:
  limits: {file: limits.conf}
