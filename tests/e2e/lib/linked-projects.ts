// Two Compose projects that name one network: an app, and its database.
import { docker } from './compose-host.ts';
import type { Files, Project } from './compose-project.ts';

/** A database of sorts: `/cgi-bin/add?WORD` appends to a file in its volume, and answers with the whole file. */
export const store = (version: string): Files => ({
  'compose.yaml': `services:
  database:
    image: busybox
    init: true
    environment: { VERSION: ${version} }
    volumes: ["rows:/rows", "./www:/www:ro"]
    command: busybox httpd -f -p 80 -h /www
volumes: { rows: { name: rows } }
networks: { default: { name: backend } }
`,
  'www/cgi-bin/add': `#!/bin/sh
[ -z "$QUERY_STRING" ] || echo "$QUERY_STRING" >> /rows/all
printf 'Content-Type: text/plain\\r\\n\\r\\n'; cat /rows/all
`,
});

/** An app that writes to the database at its start, and does not start without it. */
export const shop = (migration: string): Files => ({
  'compose.yaml': `services:
  web:
    image: busybox
    init: true
    ports: ["8080:80"]
    volumes: ["rows:/unused:ro"]
    command: [sh, -ec, '${migration}; exec busybox httpd -f -p 80 -h /etc']
volumes: { rows: { name: rows } }
networks: { default: { name: backend, external: true } }
`,
});

export const write = (word: string): string => `busybox wget -qO /dev/null "http://database/cgi-bin/add?${word}"`;

export async function fetchIn(project: Project, service: string, url: string): Promise<string> {
  const id = (await project.containers())[service]?.id ?? '';
  return docker('exec', id, 'busybox', 'wget', '-qO-', url).then(
    (text) => text.trim().replaceAll('\n', ' '),
    (error: Error) => error.message,
  );
}

export const rowsSeenBy = (app: Project): Promise<string> => fetchIn(app, 'web', 'http://database/cgi-bin/add');

export const SHARING = [
  '--yes',
  '--allow-root',
  '--grant',
  'shared-network:backend',
  '--accept',
  'ignore:volume:rows',
] as const;
