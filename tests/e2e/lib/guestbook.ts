// A light Compose project: busybox's web server with a volume, beside a container that no commit changes.
import assert from 'node:assert/strict';
import { addProject, composeFleet, type Files, type Project } from './compose-project.ts';
import type { Scope } from './fleet.ts';
import { until } from './until.ts';

export const GUESTBOOK_COMPOSE = `services:
  web:
    build: ./web
    init: true
    restart: unless-stopped
    ports: ["127.0.0.1:8080:80"]
    volumes: ["entries:/entries"]
  sidecar:
    image: busybox
    init: true
    restart: unless-stopped
    command: sleep 1d
    volumes: ["entries:/entries"]
volumes: { entries: {} }
`;

const ENTRIES = `#!/bin/sh
[ "$REQUEST_METHOD" != POST ] || echo "$QUERY_STRING" >> /entries/all
printf 'Content-Type: text/plain\\r\\n\\r\\n'
cat /entries/all 2> /dev/null
`;

export const guestbookPage = (text: string): Record<string, string> => ({ 'web/www/index.html': text });

export const GUESTBOOK: Readonly<Record<string, string>> = {
  'compose.yaml': GUESTBOOK_COMPOSE,
  'web/Dockerfile': 'FROM busybox\nCOPY www /www\nCMD ["httpd", "-f", "-h", "/www"]\n',
  'web/www/cgi-bin/entries': ENTRIES,
  ...guestbookPage('one'),
};

export interface Guestbook extends Project {
  readonly daemonPid: number;
}

/** Takes the guestbook live in a new fleet, and writes the entry `first`. */
export async function liveGuestbook(scope: Scope, files: Files = {}): Promise<Guestbook> {
  const fleet = await composeFleet(scope);
  const daemonPid = await fleet.daemon();
  const project = await addProject(fleet, 'guestbook', { ...GUESTBOOK, ...files });
  await project.firstUp();
  await sign(project, 'first');
  return Object.assign(project, { daemonPid });
}

async function ask(project: Project, path: string, method = 'GET'): Promise<string> {
  const response = await fetch(`${await project.url()}${path}`, { method });
  const text = await response.text();
  assert.equal(response.status, 200, text);
  return text.trim();
}

export const sign = (project: Project, name: string): Promise<string> =>
  ask(project, `/cgi-bin/entries?${name}`, 'POST');

/** The page and the entries, as `one: first second`. */
export const shown = async (project: Project): Promise<string> =>
  `${await ask(project, '/')}: ${(await ask(project, '/cgi-bin/entries')).replaceAll('\n', ' ')}`;

export const whenShown = (project: Project, expected: string): Promise<string> =>
  until(
    () => shown(project).catch(String),
    (seen) => seen === expected,
    { limitMs: 120_000, againMs: 250 },
  );

/** Each service's state in the engine. */
export const statesOf = async (project: Project): Promise<Record<string, string>> =>
  Object.fromEntries(Object.entries(await project.containers()).map(([name, { state }]) => [name, state]));

export const ALL_RUNNING = { web: 'running', sidecar: 'running' };
