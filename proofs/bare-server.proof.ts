import { readFile, writeFile } from 'node:fs/promises';
import { Agent, request } from 'node:https';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import type { Scope } from '../tests/e2e/lib/fleet.ts';
import { until } from '../tests/e2e/lib/until.ts';
import { type BareWorld, makeBareWorld, NO_BARE_WORLD } from './lib/bare-server/machines.ts';
import { limitMemory, NO_MEMORY_LIMIT } from './lib/bare-server/memory.ts';
import { commandsOf } from './lib/manual/blocks.ts';
import { blocksFor } from './lib/manual/step.ts';
import { claim, type Proof, type ProofRun } from './lib/proof.ts';
import { app as django } from './lib/real-apps/apps/django.ts';
import { bundleOf, workspaceAt } from './lib/real-apps/workspace.ts';
import { withScope } from './lib/stage.ts';

const DOMAIN = 'notes.example.org';
/** The README's for an app without containers, by a user whose sudo asks for a password. */
const COMMANDS = ['idunn setup', 'idunn init']
  .flatMap((begins) => blocksFor({ page: 'README.md', begins }))
  .flatMap(commandsOf)
  .filter(({ text: line }) => !line.startsWith('idunn up --domain'))
  .map(({ text: line }) => line.replace('root@', 'ada@'));
const ABSENT = ['idunn', 'node', 'npm', 'git', 'python3', 'cc'];
const WRITERS = 4;
/** Before the first change, and after each. */
const WRITES_A_STEP = 100;

export const proof: Proof = {
  name: 'bare-server',
  promise:
    'Four commands on a laptop take a Django app to HTTPS on a bare server of 1 GiB, and an upgrade loses nothing.',
  skip: NO_BARE_WORLD || NO_MEMORY_LIMIT,
  run: (options) => withScope((scope) => bareServer(scope, options)),
};

async function bareServer(scope: Scope, { note }: ProofRun): ReturnType<Proof['run']> {
  const memory = limitMemory(scope, 2 ** 30);
  const [world, bundle] = await Promise.all([makeBareWorld(scope, [memory.group]), bundleOf('django', django)]);
  const { server } = world;
  const repository = join(world.home, 'notes');
  await workspaceAt(world.home).run('git', 'clone', '--quiet', '--branch', 'main', bundle, repository);
  const type = async (line: string): Promise<string> => {
    const { code, output } = await world.type(line, repository);
    note(line);
    if (code !== 0) throw new Error(`${line} ended with ${code}:\n${output.slice(-4_000)}`);
    return output;
  };
  const present = async (): Promise<string> => server.sh(`command -v ${ABSENT.join(' ')} || true`);
  const before = await present();
  const peakMiB: Record<string, number> = { idle: memory.takePeakMiB() };

  const begun = performance.now();
  for (const line of COMMANDS) await type(line);
  const visit = visitor(scope, world);
  const first = await visit('GET', '/notes').catch(String);
  const toHttpsS = Math.round((performance.now() - begun) / 1_000);
  peakMiB['firstDeployment'] = memory.takePeakMiB();

  const writes = keepWriting(scope, visit);
  await writes.more();
  const build = await makeNextVersion(world.idunn);
  const isUpgraded = (await type('idunn upgrade --json')).includes('"outcome":"done"');
  const runs = await server.sh('cat /var/lib/idunn/main/releases/.idunn/main/current/dist/version.json || true');
  await writes.more();
  peakMiB['upgrade'] = memory.takePeakMiB();
  await type('git merge --quiet origin/upgrade --no-edit && idunn up');
  await writes.more();
  const { acknowledged, failures } = await writes.stop();
  peakMiB['migration'] = memory.takePeakMiB();

  const stored = new Set(JSON.parse(await visit('GET', '/notes')) as string[]);
  const lost = acknowledged.filter((id) => !stored.has(id)).length;
  const [failed, kills] = [failures.length, memory.kills()];
  return {
    figures: {
      commands: COMMANDS.length,
      toHttpsS,
      writes: acknowledged.length,
      failed,
      lost,
      peakMiB,
      kills,
      failures: failures.slice(0, 5),
    },
    claims: [
      claim(`the server had none of ${ABSENT.join(', ')}`, before === ''),
      claim('it took four commands', COMMANDS.length === 4),
      claim('it got no Node and no compiler', !/\/(?:node|npm|cc)$/m.test(await present())),
      claim('when up had ended, the app answered over HTTPS with a trusted certificate', first === '[]'),
      claim('the fleet runs the next version of Idunn', isUpgraded && runs.includes(build)),
      claim('a plain up pushed the next commit, and it migrated', (await visit('GET', '/first')).includes('"title"')),
      claim('no request failed, and no write was lost', failed === 0 && lost === 0),
      claim('the memory was measured, and nothing was killed for it', kills === 0 && (peakMiB['upgrade'] ?? 0) > 100),
    ],
  };
}

type Visit = (method: string, path: string) => Promise<string>;

/** Rejects unless the certificate is valid and the answer is 200. It repeats nothing. */
function visitor(scope: Scope, { address, authority }: BareWorld): Visit {
  const agent = new Agent({ keepAlive: true, ca: authority, servername: DOMAIN });
  scope.after(async () => agent.destroy());
  return (method, path) =>
    new Promise((resolve, reject) => {
      request({ agent, host: address, method, path, headers: { host: DOMAIN } }, (answer) => {
        const failure = new Error(`${method} ${path}: ${answer.statusCode}`);
        text(answer).then((body) => (answer.statusCode === 200 ? resolve(body) : reject(failure)), reject);
      })
        .on('error', reject)
        .end();
    });
}

function keepWriting(scope: Scope, visit: Visit) {
  const [acknowledged, failures]: [string[], string[]] = [[], []];
  let isStopped = false;
  const writers = Array.from({ length: WRITERS }, async (_, writer) => {
    for (let count = 0; ; count += 1) {
      if (isStopped) return;
      const id = `${writer}-${count}`;
      await visit('POST', `/notes?id=${id}`).then(
        () => acknowledged.push(id),
        (error: unknown) => failures.push(String(error)),
      );
    }
  });
  const stop = async () => {
    isStopped = true;
    await Promise.all(writers);
    return { acknowledged, failures };
  };
  scope.after(async () => void (await stop()));
  const more = async (): Promise<void> => {
    const wanted = acknowledged.length + WRITES_A_STEP;
    await until(
      () => acknowledged.length,
      (count) => count >= wanted,
    );
  };
  return { more, stop };
}

/** Makes the laptop's command another build, so that the upgrade replaces the daemon and every helper. */
async function makeNextVersion(root: string): Promise<string> {
  const [file, build] = [join(root, 'dist/version.json'), 'b'.repeat(12)];
  await writeFile(file, JSON.stringify({ ...(JSON.parse(await readFile(file, 'utf8')) as object), build }));
  await workspaceAt(root).edit('dist/node_modules/@idunn/observer/dist/main.js', (code) => `${code}// ${build}\n`);
  return build;
}
