services:
  db:
    image: postgres:18
    restart: always
    environment:
      POSTGRES_PASSWORD: market
    volumes: ["database:/var/lib/postgresql/data"]
    healthcheck:
      test: pg_isready --host 127.0.0.1
      interval: 3s
      retries: 20
volumes:
  database:
networks:
  default: { name: backend }
