# Head office on PostgreSQL. See node/docs/head-office/databases.md.
name: lanemesh

services:
  hq:
    build:
      context: ../..
      dockerfile: node/deploy/Containerfile
    command:
      - --public-url=${HQ_URL:?set HQ_URL to the address that stores use}
      # The database is reachable only on the internal network, so this connection needs no TLS.
      - --database=postgres://lanemesh@postgres/lanemesh?sslmode=disable
    environment:
      PGPASSWORD: ${HQ_DATABASE_PASSWORD:?set HQ_DATABASE_PASSWORD to a long random password}
    ports: ["7800:7800"]
    networks: [default, database]
    volumes: ["hq:/var/lib/lanemesh-hq"]
    ulimits:
      nofile: 65536
    cap_drop: [ALL]
    restart: unless-stopped
    depends_on:
      postgres:
        condition: service_healthy

  postgres:
    image: docker.io/library/postgres:15
    environment:
      POSTGRES_USER: lanemesh
      POSTGRES_PASSWORD: ${HQ_DATABASE_PASSWORD}
    networks: [database]
    volumes: ["postgres:/var/lib/postgresql/data"]
    healthcheck:
      test: [CMD, pg_isready, --host=127.0.0.1, --username=lanemesh]
      interval: 2s
      retries: 30
    restart: unless-stopped

networks:
  database:
    internal: true

volumes:
  hq:
  postgres:
