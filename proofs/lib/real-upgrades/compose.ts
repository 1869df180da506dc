// Pieces that several apps' compose files share.

/** The health check of a service, as its lines in the file. */
export const healthcheck = (command: string): string => `healthcheck:
      test: ${JSON.stringify(command)}
      interval: 3s
      timeout: 10s
      retries: 5
      start_period: 5m`;

export const answers = (port: number, path: string): string =>
  healthcheck(`wget -q -O /dev/null http://127.0.0.1:${port}${path}`);

/** The service `db`, with its data in the volume `db`. The user and the database are both called `name`. */
export const postgres = (name: string): string => `db:
    image: postgres:17-bookworm
    restart: unless-stopped
    environment:
      POSTGRES_USER: ${name}
      POSTGRES_PASSWORD: database-password
    volumes:
      - db:/var/lib/postgresql/data
    ${healthcheck(`pg_isready -h 127.0.0.1 -U ${name}`)}`;
