import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { freePorts } from '../../../../../scripts/lib/fleet-files.mjs';
import { commitAll, git } from '../../../../../scripts/lib/ghostlight-source.mjs';
import { until } from '../../../../../tests/e2e/lib/until.ts';
import type { Tab } from '../../browser.ts';
import type { JobsContext } from '../jobs.ts';

export const MARKUP = '<img src=x id=planted>';
/** Every credential of these jobs contains this. */
export const SECRET = 'never-shown-7f3a';
export const SLOW = { timeout: 240_000 };

export type NewForm = ReturnType<typeof formOf>;

/** By default a service gets the machine's first free port, which a test beside this one may take before its start. */
async function reservePort(page: Tab['page']): Promise<void> {
  const field = page.locator('input[name="port"]');
  if ((await field.inputValue()) !== '') return;
  const { from } = await freePorts(0);
  // The field is folded away, so it cannot be typed into.
  await field.evaluate((input, value) => void Object.assign(input, { value }), String(from));
}

async function firstTransaction(page: Tab['page'], fleet: JobsContext['fleet'], target: string): Promise<string> {
  await page.getByRole('heading', { name: /is deployed|did not go live/ }).waitFor(SLOW);
  const first = await fleet.client.firstDeployment(target);
  return (first.ok && first.value.transaction) || '';
}

export function formOf(context: JobsContext, { page, complaints }: Tab) {
  const { fleet } = context;
  async function press(name: string): Promise<void> {
    if (name === 'Continue') await reservePort(page);
    // A proof opens no port to other machines.
    if (/^Deploy (?!again$)\S+$/.test(name)) await page.getByLabel('Who can open it').selectOption('server');
    await page.getByRole('button', { name, exact: true }).last().click();
  }
  return {
    ...context,
    page,
    press,
    fill: (label: string, text: string) => page.getByLabel(label, { exact: true }).fill(text),
    /** Presses a button whose request is to be refused. The browser logs that refusal as an error. */
    async refusedAfter(name: string, text: string): Promise<void> {
      const logged = page.waitForEvent('console', (message) => message.text().includes('Failed to load resource'));
      await press(name);
      const { url } = (await logged).location();
      complaints.splice(
        complaints.findLastIndex((one) => one.includes(url)),
        1,
      );
      await page.getByText(text).first().waitFor();
    },
    /**
     * Confirms the deletion of the service that is shown. Its view reloads when the removal begins, and those requests
     * can arrive after the service is gone. The browser logs their 404 as an error.
     */
    async confirmDeletion(target: string): Promise<void> {
      const before = complaints.length;
      await press('Delete');
      await page.waitForURL(({ pathname }) => pathname === '/');
      await page.getByRole('link', { name: target, exact: true }).waitFor({ state: 'hidden' });
      // Only once the document is gone can none of its requests be logged any more.
      await page.goto('/new');
      const gone = new RegExp(`status of 404 .*/v1/(?:targets/${target}/|events\\?transaction=)`);
      complaints.push(...complaints.splice(before).filter((one) => !gone.test(one)));
    },
    async commit(name: string, files: Readonly<Record<string, string>>): Promise<string> {
      const root = join(fleet.work, name);
      for (const [file, text] of Object.entries(files)) {
        await mkdir(dirname(join(root, file)), { recursive: true });
        await writeFile(join(root, file), text);
      }
      git(root, '-c', 'init.defaultBranch=trunk', 'init', '--quiet');
      commitAll(root, MARKUP);
      return root;
    },
    /** Follows the deployment that the page leads to. Returns what the service then answers. */
    async served(target: string): Promise<string> {
      await page.waitForURL(/transaction=|\/new\//, SLOW);
      const id = new URL(page.url()).searchParams.get('transaction') ?? (await firstTransaction(page, fleet, target));
      const ended = await until(
        () => fleet.client.transaction(id),
        (one) => !one.ok || one.value.result !== null,
        { limitMs: SLOW.timeout, againMs: 200 },
      );
      if (!ended.ok || ended.value.result?.outcome !== 'admitted')
        throw new Error(JSON.stringify(ended.ok ? ended.value.result : ended));
      const binding = await readFile(join(fleet.directory, `bindings/${target}.toml`), 'utf8');
      return (await fetch(`http://127.0.0.1:${/^listen = .*port = (\d+)/m.exec(binding)?.[1]}`)).text();
    },
  };
}
