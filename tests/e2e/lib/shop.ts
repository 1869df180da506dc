import { randomInt } from 'node:crypto';
import { realpathSync } from 'node:fs';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { OutcomeLine } from '@idunn/client';
import { freePorts } from '../../../scripts/lib/fleet-files.mjs';
import { addAttended } from './attended.ts';
import type { Fleet, Ran } from './fleet.ts';

const NODE = realpathSync(process.execPath);

/** Passes each POST on to its provider. A GET tells whether the provider answered when the program started. */
const program = (version: number, warmUpMs: number): string => `import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';
import { setTimeout } from 'node:timers/promises';
const [port, providerPort] = process.argv.slice(2);
const provider = providerPort && 'http://127.0.0.1:' + providerPort;
const sawProvider = !provider || (await fetch(provider).then(({ ok }) => ok, () => false));
await setTimeout(${warmUpMs});
createServer(async (request, response) => {
  const about = { version: ${version}, pid: process.pid, sawProvider };
  if (request.method !== 'POST') return response.end(JSON.stringify(about));
  const body = await text(request);
  if (!provider) return response.end(JSON.stringify({ ...JSON.parse(body), version: ${version} }));
  const answer = await fetch(provider, { method: 'POST', body }).catch(() => null);
  response.writeHead(answer?.status ?? 502).end(await answer?.text());
}).listen(Number(port), '127.0.0.1');
`;

export interface Shop {
  portOf(target: string): number;
  /** Commits a version of these targets' programs. */
  release(version: number, targets: readonly string[]): Promise<string>;
  /** What the target's route answers. */
  ask(target: string): Promise<{ version: number; pid: number; sawProvider: boolean }>;
}

/** Adds targets, each with the one that it needs, as the profile `shop`. Each provides a capability of its own name. */
export async function addShop(
  fleet: Fleet,
  needs: Readonly<Record<string, string | null>>,
  warmUpMs = 0,
): Promise<Shop> {
  const targets = Object.keys(needs);
  // The fleet's own block is for endpoints.
  const { from } = await freePorts(randomInt(400));
  const portOf = (target: string): number => from + targets.indexOf(target);
  for (const [target, provider] of Object.entries(needs)) {
    const args = ['{endpoint-port}', ...(provider === null ? [] : [`{dependency-port:${provider}}`])];
    const dependency = `[[dependency]]\nkind = "required"\ncapability = "${provider}"\nschema = "${provider}/1"\n`;
    await addAttended(fleet, {
      target,
      files: { 'main.mjs': program(1, warmUpMs) },
      service: `path = "main.mjs"\ninterpreter = "node"\nargs = ${JSON.stringify(args)}
protocol = "http"
routed = true`,
      health: 'kind = "http"\npath = "/"',
      recipe: `[[capability]]\nname = "${target}"\nschema = "${target}/1"\n${provider === null ? '' : dependency}`,
      interpreter: { name: 'node', path: NODE },
      port: portOf(target),
    });
    const binding = join(fleet.directory, `bindings/${target}.toml`);
    const grants = `capabilities = ["${target}"]\n${provider === null ? '' : `uses = ["${provider}"]\n`}`;
    await writeFile(binding, grants + (await readFile(binding, 'utf8')));
  }
  const file = join(fleet.directory, 'fleet.toml');
  const profile = `[profiles]\nshop = ${JSON.stringify(targets)}`;
  await writeFile(file, (await readFile(file, 'utf8')).replace('[profiles]', profile));
  return {
    portOf,
    release: (version, names) =>
      fleet.commit(Object.fromEntries(names.map((name) => [`${name}/main.mjs`, program(version, warmUpMs)]))),
    ask: async (target) => (await (await fetch(`http://127.0.0.1:${portOf(target)}`)).json()) as never,
  };
}

/** The outcome lines of a command with `--json`, in their order. */
export const outcomesOf = ({ out }: Ran): readonly OutcomeLine[] =>
  out
    .trimEnd()
    .split('\n')
    .map((line) => JSON.parse(line) as OutcomeLine | { readonly event: 'phase' })
    .filter((line) => line.event === 'outcome');
