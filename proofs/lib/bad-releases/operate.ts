import { join } from 'node:path';
import { git } from '../../../scripts/lib/ghostlight-source.mjs';
import type { Fleet } from '../../../tests/e2e/lib/fleet.ts';
import { until } from '../../../tests/e2e/lib/until.ts';
import type { Workspace } from '../real-apps/app.ts';
import { commit, workspaceAt } from '../real-apps/workspace.ts';
import { type Answer, Browser } from './browser.ts';
import { lossesOf } from './findings.ts';
import { brokenPages } from './pages.ts';
import type { Result } from './result.ts';
import type { Release, Service } from './schedule.ts';
import type { Slots } from './slots.ts';
import { Traffic } from './traffic.ts';
import { upAndWatch } from './up.ts';
import type { Variables } from './workshop.ts';

/** A service has had this many visits before its first release: a minute of them in the whole proof. */
const VISITS_BEFORE = 180;

/** What all services share. */
export interface Server {
  readonly fleet: Fleet;
  readonly builds: Slots;
  readonly variables: Variables;
  readonly visitsPerSecond: number;
  /** `null` keeps the default. */
  readonly watchDuration: string | null;
  readonly note: (text: string) => void;
}

export async function idunn(fleet: Fleet, ...words: readonly string[]): Promise<string> {
  const { code, out, err } = await fleet.idunn(...words);
  if (code !== 0) throw new Error(`idunn ${words.join(' ')} ended with ${code}:\n${out}${err}`);
  return out;
}

/** A newcomer's way: `init`, a commit, the variables, `up`. */
export async function goLive(server: Server, { name, shop }: Service, port: number): Promise<void> {
  const { fleet, watchDuration } = server;
  const repository = join(fleet.work, name);
  git(fleet.work, 'clone', '--quiet', shop.name, repository);
  await idunn(fleet, 'init', '--repository', repository, '--target', name, '--port', `${port}`);
  commit(repository, 'Say how the shop is deployed');
  if (watchDuration !== null) {
    const shorten = (text: string): string => `${text}[watch]\nduration = "${watchDuration}"\n`;
    await workspaceAt(fleet.directory).edit(`bindings/${name}.toml`, shorten);
  }
  await idunn(fleet, 'env', 'set', name, ...Object.entries(server.variables).map((pair) => pair.join('=')));
  await idunn(fleet, 'up', name);
  const broken = await brokenPages(new Browser(port, 0));
  if (broken.length > 0) throw new Error(`the first version of ${name} fails: ${broken.join(', ')}`);
  server.note(`${name} is live`);
}

/** Deploys the releases of a live service under visitors, each after the verdict on the one before. */
export async function operate(server: Server, { name, releases }: Service, port: number): Promise<readonly Result[]> {
  const workspace = workspaceAt(join(server.fleet.work, name));
  const traffic = new Traffic(port, server.visitsPerSecond);
  const results: Result[] = [];
  try {
    const before: Answer[] = [];
    traffic.recordInto(before);
    await until(
      () => before.length,
      (count) => count >= VISITS_BEFORE,
      { limitMs: 180_000, againMs: 500 },
    );
    for (const release of releases) {
      const answers: Answer[] = [];
      const ended = await server.builds.use(async (leave) => {
        await commitRelease(workspace, release);
        const begunAtMs = Date.now();
        // A fault that was missed goes on costing requests until the next release is live.
        if (results.at(-1)?.broken.length === 0 || results.length === 0) traffic.recordInto(answers);
        const verdict = await upAndWatch(server.fleet, name, () => {
          traffic.recordInto(answers);
          leave();
        });
        return { ...verdict, begunAtMs };
      });
      const result = { ...ended, service: name, release, answers, broken: await brokenPages(new Browser(port, 0)) };
      results.push(result);
      server.note(`${name}, ${release.name}: exit ${ended.exit}, ${ended.output}`);
      if (release.fault === null) server.note(lossesOf(result));
      else git(workspace.directory, 'revert', '--no-edit', 'HEAD');
    }
    return results;
  } finally {
    await traffic.stop();
  }
}

async function commitRelease(workspace: Workspace, release: Release): Promise<void> {
  if (release.fault?.migration !== undefined) {
    await release.fault.migration(workspace);
    commit(workspace.directory, 'Add a column');
  }
  await (release.fault === null ? release.change : release.fault.plant)(workspace);
  commit(workspace.directory, release.name);
}
