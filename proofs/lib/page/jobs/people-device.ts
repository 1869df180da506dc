import { ROUTES } from '@idunn/daemon/testing';
import type { Fleet } from '../../../../tests/e2e/lib/fleet.ts';
import { openTab, type Tab } from '../browser.ts';
import type { JobsContext } from './jobs.ts';

/** A browser profile with Chromium's virtual authenticator. */
export async function openDevice({ browser, scope }: JobsContext, link: string): Promise<Tab> {
  const tab = await openTab(browser, new URL(link).origin);
  scope.after(() => tab.page.context().close());
  const tools = await tab.page.context().newCDPSession(tab.page);
  // Chromium does not know Pebble's root. tests/e2e/dashboard-domain.test.ts checks the chain.
  await tools.send('Security.setIgnoreCertificateErrors', { ignore: true });
  await tools.send('WebAuthn.enable');
  const abilities = { hasResidentKey: true, hasUserVerification: true, isUserVerified: true };
  await tools.send('WebAuthn.addVirtualAuthenticator', {
    options: { protocol: 'ctap2', transport: 'internal', ...abilities },
  });
  return tab;
}

/** Sends a request from the page. Of the live status it reads the first message, and of other streams nothing. */
export const askAs = ({ page }: Tab, path: string, body?: object): Promise<{ status: number; text: string }> =>
  page.evaluate(`(async (path, body) => {
    const key = localStorage.getItem('idunn.session-key');
    const type = path.endsWith('/upload') ? 'application/octet-stream' : 'application/json';
    const headers = { 'content-type': type, 'idunn-session-key': key };
    const response = await fetch(path, { headers, ...(body && { method: 'POST', body: JSON.stringify(body) }) });
    let text = '';
    if (response.ok && /events|follow/.test(path)) await response.body.cancel();
    else for await (const piece of response.body.pipeThrough(new TextDecoderStream())) {
      if ((text += piece).includes('"complete":true}')) break;
    }
    return { status: response.status, text };
  })(...${JSON.stringify([path, body])})`);

/** Asks each route for ghostlight, as a person who has only shop. Returns the requests that were not refused. */
export async function tryEveryRoute(tab: Tab, { client }: Fleet, transaction: string): Promise<readonly string[]> {
  const target = 'ghostlight';
  const lives = await client.lives();
  const build = lives.ok ? lives.value.builds.find(({ sealedFor }) => sealedFor === target)?.build : undefined;
  if (build === undefined) throw new Error(`${target} has no build`);
  const leaks: string[] = [];
  for (const route of Object.keys(ROUTES)) {
    const [method, pattern = ''] = route.split(' ');
    const path = pattern.replace(':id', transaction).replace(':build', build).replace(/:\w+/, target);
    const isList = method === 'GET' && path === pattern;
    const queries = isList ? [`?target=${target}`, `?subject=${target}`, `?transaction=${transaction}`] : [''];
    const bodies = [{ target }, { kind: 'down', target }, { kind: 'cancel', transaction }, { targets: [{ target }] }];
    for (const query of queries) {
      for (const body of method === 'POST' ? bodies : [undefined]) {
        const { text } = await askAs(tab, path + query, body);
        if (!/^\{"schema":"idunn.refusal.*"(?:role-insufficient|release-unknown)"/.test(text))
          leaks.push(route + query);
      }
    }
    if (isList && /ghostlight|"late"/.test((await askAs(tab, path)).text)) leaks.push(route);
  }
  for (const list of ['status', 'live', 'history', 'fleet', 'releases']) {
    if (!(await askAs(tab, `/v1/${list}`)).text.includes('"shop"')) throw new Error(`the ${list} lacks shop`);
  }
  const { text: summaries } = await askAs(tab, `/v1/summaries?targets=shop,${target}`);
  if (summaries.includes(`"${target}"`) || !summaries.includes('"shop"')) leaks.push('the summaries');
  const fleet = await client.status();
  for (const one of fleet.ok ? fleet.value.targets : []) {
    const { status } = await askAs(tab, `/v1/inspect/${one.admitted?.release}`);
    if (status !== (one.target === 'shop' ? 200 : 403)) leaks.push(`${status} for the release of ${one.target}`);
  }
  return leaks;
}
