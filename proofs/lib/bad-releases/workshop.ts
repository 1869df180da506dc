import { spawn } from 'node:child_process';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { mkdir, readFile, rm, symlink } from 'node:fs/promises';
import { join } from 'node:path';
import { git } from '../../../scripts/lib/ghostlight-source.mjs';
import { until } from '../../../tests/e2e/lib/until.ts';
import type { Workspace } from '../real-apps/app.ts';
import { commit, workspaceAt } from '../real-apps/workspace.ts';
import { Browser, isFailure } from './browser.ts';
import { visit } from './pages.ts';
import type { Fault, Shop } from './shop.ts';

const CACHE = join(import.meta.dirname, '../../../node_modules/.cache/bad-releases');
/** Enough to meet a fault that hits one id in five, or begins after 30 requests. */
const MOST_VISITS = 80;

export type Variables = Readonly<Record<string, string>>;

/**
 * The shop's repository with its dependencies installed, linked from `parent`. Generators take minutes, so it is kept
 * until the shop's source changes.
 */
export async function generate(shop: Shop, parent: string): Promise<Workspace> {
  const hash = createHash('sha256');
  for (const file of [shop.name, 'node-database']) hash.update(await readFile(join(import.meta.dirname, `${file}.ts`)));
  const workspace = workspaceAt(join(CACHE, hash.digest('hex').slice(0, 16), shop.name));
  const { directory } = workspace;
  if (!existsSync(join(directory, '.git'))) {
    await rm(directory, { recursive: true, force: true });
    await mkdir(directory, { recursive: true });
    await shop.generate(workspace);
    git(directory, 'init', '--quiet', '--initial-branch=main');
    commit(directory, 'Generate the shop');
  }
  await symlink(directory, join(parent, shop.name));
  return workspace;
}

/**
 * Runs a fault without Idunn, and returns whether `/` works while its page fails. Visitors never meet a fault that is
 * stopped on the copy, so only this shows that it is one.
 */
export async function isRealFault(
  shop: Shop,
  fault: Fault,
  workspace: Workspace,
  { port, variables }: { readonly port: number; readonly variables: Variables },
): Promise<boolean> {
  git(workspace.directory, 'reset', '--quiet', '--hard');
  git(workspace.directory, 'clean', '--quiet', '--force');
  await rm(join(workspace.directory, 'db.sqlite3'), { force: true });
  await fault.migration?.(workspace);
  await fault.plant(workspace);
  await shop.migrate?.(workspace);
  const [program, ...words] = shop.command(port);
  const env = { ...process.env, ...variables, PORT: `${port}` };
  const server = spawn(program, words, { cwd: workspace.directory, env, stdio: 'ignore' });
  const ended = once(server, 'exit');
  try {
    const browser = new Browser(port, 0);
    await until(
      () => browser.get('/'),
      ({ status }) => status === 200,
      { againMs: 200 },
    );
    for (let count = 0; count < MOST_VISITS; count++) if (isFailure(await visit(browser, fault.breaks))) return true;
    return false;
  } finally {
    server.kill('SIGKILL');
    await ended;
  }
}
