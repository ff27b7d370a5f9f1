# Each profile is a database with a ledger. The variables differ between a project and its staging copy.
x-common: &common
  x-as:
    group:
      rollout: {checkpointDelay: 0s, bakeTime: 0s}
      backup:
        cron: ${CRON:-0 0 29 2 *}
        keep: {hours: "${KEEP_HOURS:-48}", daily: 1}
        try: ${TRY:-true}
services:
  postgres:
    <<: *common
    profiles: [postgres]
    image: postgres:15
    command: -p 5433
    expose: [5433]
    environment:
      POSTGRES_USER: ${OWNER}
      POSTGRES_PASSWORD_FILE: /run/secrets/password
      POSTGRES_DB: bank
      POSTGRES_INITDB_ARGS: --auth=scram-sha-256 --no-sync
      PGDATA: /var/lib/postgresql/data/bank
    secrets: [password]
    volumes: [./ledger.sql:/docker-entrypoint-initdb.d/ledger.sql:ro] # its data is in the image's VOLUME
  mariadb:
    <<: *common
    profiles: [mariadb]
    image: mariadb:10
    command: --port=3307
    expose: [3307]
    environment:
      MARIADB_ROOT_PASSWORD_FILE: /run/secrets/password
      MARIADB_USER: ${OWNER}
      MARIADB_PASSWORD: ${PASSWORD}
      MARIADB_DATABASE: bank
    secrets: [password]
    volumes: [mariadb:/var/lib/mysql, ./ledger.sql:/docker-entrypoint-initdb.d/ledger.sql:ro]
  sqlite:
    <<: *common
    profiles: [sqlite]
    image: sqlite
    entrypoint:
      - sh
      - -ec
      - |
        trap 'exit 0' TERM
        if [ ! -e /data/bank ]; then
          sqlite3 -cmd 'PRAGMA journal_mode = WAL' /data/new </ledger.sql
          mv /data/new /data/bank
        fi
        sleep 100000 & wait
    volumes: [sqlite:/data, ./ledger.sql:/ledger.sql:ro]
secrets:
  password: {file: password}
volumes:
  mariadb:
  sqlite:
