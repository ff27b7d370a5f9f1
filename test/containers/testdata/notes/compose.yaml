# The page has the rows of a table, or the error of the query. The image notes has psql and BusyBox.
x-app: &app
  image: notes
  init: true
  stop_signal: SIGTERM
  environment:
    DATABASE_URL: postgres://notes:${DB_PASSWORD}@db/notes
  depends_on: [db]

services:
  web:
    <<: *app
    command:
      - sh
      - -c
      - |
        mkdir -p /tmp/cgi-bin
        cat >/tmp/cgi-bin/rows <<'END'
        #!/bin/sh
        printf 'Content-Type: text/plain\r\n\r\n'
        psql "$$DATABASE_URL" -Atc "SELECT 'rows: ' || count(*) FROM notes" 2>&1
        END
        chmod +x /tmp/cgi-bin/rows
        echo >/tmp/index.html
        exec httpd -f -p 8080 -h /tmp
    x-as:
      hostnames: ["shop.example.com:8080"]
      disposablePaths: [/var/lib/postgresql/data]
      group:
        rollout:
          checkpointDelay: 0s
          bakeTime: 0s
          preDeploy:
            command: [sh, -c, 'psql "$$DATABASE_URL" -c "CREATE TABLE IF NOT EXISTS notes (); CREATE TABLE IF NOT EXISTS tags ()"']
  worker:
    <<: *app
    command: [httpd, -f, -p, "5432", -h, /tmp] # apply waits for the port that the image exposes
    x-as:
      disposablePaths: [/var/lib/postgresql/data]
      group: {rollout: {checkpointDelay: 0s, bakeTime: 0s, watch: []}}
  db:
    image: postgres:15
    environment:
      POSTGRES_USER: notes
      POSTGRES_PASSWORD: ${DB_PASSWORD}
      POSTGRES_INITDB_ARGS: --no-sync
    volumes: [data:/var/lib/postgresql/data]
    x-as:
      group: {rollout: {checkpointDelay: 0s, bakeTime: 0s}, backup: {cron: 0 0 29 2 *}}

volumes:
  data:
