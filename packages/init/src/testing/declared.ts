import assert from 'node:assert/strict';
import { declaredOf } from '../declared/index.ts';
import type { Facts } from '../facts.ts';
import type { Proposal, Wishes } from '../model.ts';
import { proposeAny } from '../propose.ts';
import { readSources } from '../read-sources.ts';
import { doubtsOf, type Files, plainFacts } from './proposed.ts';

export const WISHES: Wishes = { target: 'shop', health: null, tcp: false, stores: [], embedded: false, start: [] };
export const NODE: Files = {
  'package.json': '{"scripts":{"start":"node server.js"}}',
  'server.js': 'app.listen(3000)',
};
export const STACK = { builder: 'stack' } as const;
export const IMAGE = 'FROM node\nWORKDIR /srv\nCOPY . .\nEXPOSE 3000\nCMD ["node", "/srv/server.js"]\n';

export async function factsOf(all: Files, untracked: Files = {}, chosen: readonly string[] = []): Promise<Facts> {
  const [tracked, files] = [Object.keys(all), { ...all, ...untracked }];
  const read = (path: string, limitBytes: number) => {
    if (!(path in files)) return Promise.resolve(null);
    const bytes = Buffer.from(files[path] ?? '');
    return Promise.resolve(bytes.length > limitBytes ? null : bytes);
  };
  const executable = tracked.filter((path) => files[path]?.startsWith('#!'));
  return {
    ...plainFacts(all),
    repository: '/srv/shop',
    ...(await readSources({
      prefix: '',
      tracked,
      executable,
      everything: () => Promise.resolve(tracked),
      read,
      compose: { chosen },
    })),
    engine: { socket: '/run/engine.sock', answers: true },
  };
}

export async function proposed(files: Files, wishes: Partial<Wishes> = {}): Promise<Proposal> {
  const answer = proposeAny(await factsOf(files), { ...WISHES, ...wishes });
  assert.ok(answer.ok && answer.value.kind !== 'static', JSON.stringify(answer));
  return answer.value;
}

/** The declarations without their sources. */
export async function declared(files: Files) {
  const all = declaredOf(await factsOf(files));
  return {
    start: all.start?.value,
    release: all.releaseCommand?.value,
    processes: all.processes.map(({ name, value }) => `${name}: ${value}`),
    port: all.port?.value,
    health: all.healthPath?.value,
    volumes: all.volumes.map(({ value }) => value),
    variables: all.variables.map(
      ({ name, value, isGenerated, isRequired }) =>
        `${name}=${isGenerated ? 'random' : (value ?? (isRequired ? '?' : ''))}`,
    ),
    servers: all.servers.map(({ value }) => value),
    doubts: doubtsOf(all),
  };
}

export const composed = (lines: string, more: Files = {}): Files => ({
  ...NODE,
  Dockerfile: IMAGE,
  'compose.yml': `services:\n  web:\n    build: .\n    ${lines}\n`,
  ...more,
});

export const namesOf = (all: readonly { readonly name: string }[] = []): string =>
  all.map(({ name }) => name).join(' ');
