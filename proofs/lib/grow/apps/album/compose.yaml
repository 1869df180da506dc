services:
  web:
    build: .
    restart: always
    ports: ["3000:3000"]
    environment:
      DATABASE_URL: postgres://postgres:album@db/postgres
      GREETING: ${GREETING:-}
    volumes: ["uploads:/uploads"]
    depends_on:
      db: { condition: service_healthy }
  db:
    image: postgres:18
    restart: always
    environment:
      POSTGRES_PASSWORD: album
    volumes: ["database:/var/lib/postgresql/data"]
    healthcheck:
      test: pg_isready --host 127.0.0.1
      interval: 3s
      retries: 20
volumes:
  database:
  uploads:
