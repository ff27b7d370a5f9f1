x-environment: &environment
  TITLE: ${TITLE:-Notes}
  DATABASE_URL: postgres://notes:correct-horse@db/notes
  REDIS_URL: redis://redis
x-app: &app
  image: registry.example.com/notes:1
  restart: unless-stopped
  environment: *environment
  depends_on:
    migrate: {condition: service_completed_successfully}
    redis: {condition: service_started}

services:
  nginx:
    image: nginx:1
    restart: unless-stopped
    ports: ["80:80"]
    volumes: [./default.conf:/etc/nginx/conf.d/default.conf:ro]
    depends_on: [web]
    x-as: {hostnames: [notes.example.com]}
  web:
    <<: *app
    deploy: {replicas: 2}
    environment:
      <<: *environment
      DATABASE_URL: postgres://notes:${WEB_PASSWORD:-correct-horse}@db/notes
  worker:
    <<: *app
    command: rq worker --url redis://redis
  migrate:
    <<: *app
    command: python manage.py migrate
    restart: "no"
    environment:
      <<: *environment
      TITLE: Notes
    depends_on:
      db: {condition: service_healthy}
  db:
    image: postgres:15
    restart: unless-stopped
    environment: {POSTGRES_USER: notes, POSTGRES_PASSWORD: correct-horse}
    volumes: [data:/var/lib/postgresql/data]
    healthcheck: {test: pg_isready -U notes, interval: 5s}
  redis:
    image: redis:7
    restart: unless-stopped
    volumes: [queue:/data]

volumes:
  data:
  queue:
