// Follows a tag under writes, while its publisher releases one good image and two broken ones.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { imageNamed } from '../../../tests/e2e/lib/compose-host/images.ts';
import { addImage } from '../../../tests/e2e/lib/compose-host/mirror.ts';
import { addProject, composeFleet } from '../../../tests/e2e/lib/compose-project.ts';
import type { Scope } from '../../../tests/e2e/lib/fleet.ts';
import { until } from '../../../tests/e2e/lib/until.ts';
import { Load } from '../load.ts';
import { claim } from '../proof.ts';
import type { Part } from './part.ts';

const COMPOSE = `services:
  web:
    image: wiki:stable
    environment: { THEME: "\${THEME:-light}" }
    ports: ["8091:80"]
    volumes: ["pages:/data"]
volumes:
  pages:
`;

const serving = (version: number, statusOfPage = 200): string => `
const fs = require('fs');
fs.appendFileSync('/data/records', '');
process.on('SIGTERM', () => process.exit());
require('http').createServer(async (request, response) => {
  if (request.url === '/about') return response.writeHead(${statusOfPage}).end();
  if (request.url !== '/records') return response.end('${version}');
  if (request.method !== 'POST') return response.end(fs.readFileSync('/data/records'));
  const record = Buffer.concat(await request.toArray());
  fs.appendFileSync('/data/records', record + '\\n');
  response.writeHead(201).end(record);
}).listen(80);`;

const BROKEN = `
require('fs').writeFileSync('/data/records', '');
console.error('Error: the records are gone');
process.exit(1);`;
const UPDATE_MS = 180_000;

async function publish(program: string): Promise<void> {
  const { layers, config } = imageNamed('node', 'latest') ?? assert.fail('no image of Node');
  await addImage('wiki', 'stable', { layers, config: { ...config, Cmd: ['node', '--eval', program] } });
}

/** A stand-in for a Slack channel. */
async function openChannel(scope: Scope): Promise<{ url: string; messages: string[] }> {
  const messages: string[] = [];
  const server = createServer((request, response) => {
    void text(request).then((body) => {
      messages.push((JSON.parse(body) as { text: string }).text);
      return response.end('ok');
    });
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  scope.after(async () => void server.close());
  return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}/services/T0/B0/key`, messages };
}

export const part: Part = {
  images: ['node'],
  async run(scope, run) {
    const [fleet, channel] = [await composeFleet(scope), await openChannel(scope)];
    const wiki = await addProject(fleet, 'wiki', { 'compose.yaml': COMPOSE });
    await Promise.all([publish(serving(1)), fleet.daemon()]);
    await wiki.firstUp();
    await wiki.must('notify', 'add', channel.url, '--kind', 'slack');
    const url = await wiki.url();
    const get = async (path: string): Promise<string> => (await fetch(url + path)).text();
    const paths = { post: '/records', read: '/' };
    const load = new Load({ clients: 2, restMs: 200, paths, port: Number(new URL(url).port), name: 'wiki' });
    scope.after(async () => void (await load.stop()));

    const beganMs = Date.now();
    /** A time that has just passed is due at once, so another such time stands for the next day. */
    async function night(day: number, awaited: string): Promise<string> {
      const time = new Date(beganMs - day * 60_000).toISOString().slice(11, 16);
      await wiki.must('up', 'wiki', '--follow-tags', `${time} UTC`);
      const told = await until(() => channel.messages.find((one) => one.includes(awaited)) ?? '', Boolean, {
        limitMs: UPDATE_MS,
      });
      run.note(told);
      return told;
    }
    await publish(serving(2));
    const good = await night(1, 'Deployed');
    const afterGood = await get('/');
    await publish(BROKEN);
    const broken = await night(2, 'failed');
    await get('/about');
    await publish(serving(3, 500));
    const halfBroken = await night(3, '/about');
    const { out: status } = await wiki.idunn('status', 'wiki');
    run.note(status);
    await wiki.must('env', 'set', 'wiki', 'THEME=dark');
    const afterChange = await get('/');

    const { acked, failures } = await load.stop();
    const records = await get('/records');
    const lost = acked.filter(({ id }) => !records.includes(`"${id}"`)).length;
    return {
      figures: { tags: { writes: acked.length, lost, failed: failures.length } },
      claims: [
        claim(
          'the good image went live, and the channel heard of it',
          afterGood === '2' && good.includes('wiki:stable'),
        ),
        claim('the channel got the broken image’s own error', broken.includes('the records are gone')),
        claim('an image that passes its health check and fails a real page was refused', halfBroken.includes('failed')),
        claim('status names the image that is held back', status.includes('held back: wiki:stable')),
        claim('a later change of a variable kept the good image', afterChange === '2'),
        claim('no request failed, and no write was lost', acked.length >= 20 && lost + failures.length === 0),
      ],
    };
  },
};
