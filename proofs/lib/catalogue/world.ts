// What surrounds the dashboard: a server without services, a certificate authority, a forge and an OpenID provider.
import { appendFile, mkdir, readFile, writeFile } from 'node:fs/promises';
import { request } from 'node:https';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import type { Browser } from 'playwright-core';
import { addProject, composeFleet, type Files } from '../../../tests/e2e/lib/compose-project.ts';
import type { Scope } from '../../../tests/e2e/lib/fleet.ts';
import { startGitea } from '../../../tests/e2e/lib/gitea.ts';
import { startProvider } from '../../../tests/e2e/lib/oidc-provider.ts';
import { startPebble } from '../../../tests/e2e/lib/pebble.ts';
import { makeRelay } from '../../../tests/e2e/lib/relay.ts';
import { openTab, type Tab } from '../page/browser.ts';
import { type AxeReport, inspect } from '../page/visit.ts';

/** Chromium resolves these names to loopback by itself. */
export const domainOf = (name: string): string => `${name}.example.localhost`;
export const DASHBOARD = `https://${domainOf('idunn')}`;
/** For a step that waits for a deployment. */
export const SLOW = { timeout: 240_000 };

/** The Docker host has a network of its own, so every port is free. */
const FORGE_PORT = 3_443;
const ACCOUNTS = { ada: { groups: ['admins'] }, bo: { groups: ['staff'] }, eve: {} };

export type World = Awaited<ReturnType<typeof makeWorld>>;

export async function makeWorld(scope: Scope, browser: Browser) {
  const [fleet, forge, pebble, provider] = await Promise.all([
    composeFleet(scope),
    startGitea(scope, FORGE_PORT),
    startPebble(scope, { httpPort: 80, tlsPort: 443 }),
    startProvider({ dashboard: DASHBOARD, accounts: ACCOUNTS }),
  ]);
  scope.after(() => provider.close());
  await appendFile(join(fleet.directory, 'fleet.toml'), `${pebble.fleetTable}\n[catalogue.coolify]\nenabled = false\n`);
  await trustInGit(join(fleet.work, 'bin'), await readFile(forge.certificate));
  await forge.api('PATCH', '', { private: false });
  const templates = await addProject(fleet, 'templates', {});
  const network = makeRelay(scope);
  const root = await pebble.root();
  const report: AxeReport = {};
  return {
    scope,
    fleet,
    provider,
    report,
    /** Between the server and the forge. */
    network,
    catalogue: await network.via(forge.origin),
    async publish(files: Files): Promise<void> {
      await templates.commit(files);
      await forge.push(templates.repository);
    },
    /** A browser profile without a session. */
    async newTab(origin = DASHBOARD): Promise<Tab> {
      const tab = await openTab(browser, origin);
      scope.after(async () => {
        const { page, complaints } = tab;
        if (!scope.passed && !page.isClosed())
          scope.diagnostic(
            [page.url(), await page.innerText('body').catch(String), ...complaints.slice(-5)].join('\n'),
          );
        await page.context().close();
      });
      const tools = await tab.page.context().newCDPSession(tab.page);
      // Chromium does not know Pebble's root. `visit` checks the chain.
      await tools.send('Security.setIgnoreCertificateErrors', { ignore: true });
      return tab;
    },
    look: ({ page }: Tab, name: string) => inspect(page, `catalogue-${name}`, report, process.env['IDUNN_PAGE_REPORT']),
    /** A request to a service's website that no browser restricts. It is a POST if it has a body. */
    visit(service: string, path: string, headers: Readonly<Record<string, string>> = {}, body?: string) {
      const servername = domainOf(service);
      const place = { host: '127.0.0.1', servername, ca: root, agent: false, path };
      const options = { ...place, method: body ? 'POST' : 'GET', headers: { ...headers, host: servername } };
      return new Promise<{ status: number; body: string }>((resolve, reject) => {
        request(options, (answer) => {
          text(answer).then((all) => resolve({ status: answer.statusCode ?? 0, body: all }), reject);
        })
          .once('error', reject)
          .end(body);
      });
    },
  };
}

/** Makes the server's Git trust the forge, as it would trust one with a public certificate. */
async function trustInGit(bin: string, certificate: Buffer): Promise<void> {
  await mkdir(bin);
  await writeFile(join(bin, 'ca.pem'), certificate);
  const script = `#!/bin/sh\nGIT_SSL_CAINFO=${bin}/ca.pem exec /usr/bin/git "$@"\n`;
  await writeFile(join(bin, 'git'), script, { mode: 0o755 });
  process.env['PATH'] = `${bin}:${process.env['PATH']}`;
}

export const press = ({ page }: Tab, name: string) => page.getByRole('button', { name, exact: true }).last().click();
export const shows = ({ page }: Tab, text: string | RegExp) => page.getByText(text).first().waitFor(SLOW);

/** Clicks into a field and types, as a person with a mouse does. */
export async function type({ page }: Tab, label: string, value: string): Promise<void> {
  const field = page.getByLabel(label, { exact: true }).last();
  await field.click();
  await field.fill(value);
}

/** The `Cookie` header that a browser would send to an origin. */
export async function cookiesOf({ page }: Tab, origin: string): Promise<string> {
  return (await page.context().cookies(origin)).map(({ name, value }) => `${name}=${value}`).join('; ');
}
