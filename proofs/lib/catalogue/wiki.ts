// The app of the proof's catalogue: its image, and its template.
import assert from 'node:assert/strict';
import { imageNamed } from '../../../tests/e2e/lib/compose-host/images.ts';
import { addImage } from '../../../tests/e2e/lib/compose-host/mirror.ts';

export const BROKEN_MIGRATION = 'Error: the pages cannot be migrated';

/** With `SCHEMA=2` it starts on empty data, and destroys any other. Only a try on the real data finds that. */
const programOf = (version: number): string => `
const fs = require('fs');
const { SCHEMA, EDITION, THEME, ADMIN_USER, ADMIN_PASSWORD } = process.env;
fs.appendFileSync('/data/pages', '');
if (SCHEMA === '2' && fs.statSync('/data/pages').size > 0) {
  fs.writeFileSync('/data/pages', 'half migrated');
  console.error('${BROKEN_MIGRATION}');
  process.exit(1);
}
process.on('SIGTERM', () => process.exit());
require('http').createServer(async (request, response) => {
  const { method, url, headers, rawHeaders } = request;
  response.setHeader('content-type', 'text/plain');
  if (url.endsWith('/headers')) return response.end(JSON.stringify(rawHeaders));
  if (url !== '/pages') return response.end(['wiki ${version}', EDITION, THEME, headers['idunn-user']].join(', '));
  if (method !== 'POST') return response.end(fs.readFileSync('/data/pages'));
  const isAdmin = headers.authorization === 'Basic ' + btoa(ADMIN_USER + ':' + ADMIN_PASSWORD);
  if (!isAdmin) return response.writeHead(403).end();
  fs.appendFileSync('/data/pages', Buffer.concat(await request.toArray()));
  response.writeHead(201).end();
}).listen(80);`;

/** Moves the tag `wiki:stable`. */
export async function publishWiki(version: number): Promise<void> {
  const { layers, config } = imageNamed('node', 'latest') ?? assert.fail('no image of Node');
  await addImage('wiki', 'stable', { layers, config: { ...config, Cmd: ['node', '--eval', programOf(version)] } });
}

export const WIKI_FILE = 'templates/compose/wiki.yaml';

export const wikiTemplate = ({ edition = 'first', schema = 1, theme = 'light', mount = '' } = {}): string =>
  `# documentation: https://wiki.example/docs
# slogan: Pages that your team writes together.
# category: productivity
# tags: notes, knowledge
# logo: svgs/wiki.svg
# port: 80

services:
  wiki:
    image: wiki:stable
    environment:
      - EDITION=${edition}
      - SCHEMA=${schema}
      - SERVICE_URL_WIKI_80
      - ADMIN_USER=$SERVICE_USER_ADMIN
      - ADMIN_PASSWORD=$SERVICE_PASSWORD_ADMIN
      - THEME=${theme}
    volumes:
      - pages:/data
${mount && `      - ${mount}\n`}`;

export const WIKI_LOGO = `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 8 8">
<circle cx="4" cy="4" r="4" fill="teal"/></svg>`;

/** Templates that only fill the list, to the size of a real catalogue. */
export const fillers = (count: number): Record<string, string> =>
  Object.fromEntries(
    Array.from({ length: count }, (_, at) => [
      `templates/compose/tool-${at}.yaml`,
      `# slogan: Tool number ${at}.\n# category: kind-${at % 12}\n# logo: svgs/wiki.svg\n` +
        'services:\n  tool:\n    image: wiki:stable\n',
    ]),
  );
