x-app: &app
  build: .
  restart: always
  environment:
    DATABASE_URL: postgres://postgres:market@db/postgres
services:
  web:
    <<: *app
    volumes: ["uploads:/uploads"]
  api:
    <<: *app
    depends_on: [web]
  admin:
    <<: *app
    depends_on: [web]
volumes:
  uploads:
networks:
  default: { name: backend, external: true }
