// An admin installs hostile templates, and agrees to nothing more than for any other app.
import { randomIds, risingId, systemClock } from '@idunn/kernel';
import { docker } from '../../../tests/e2e/lib/compose-host.ts';
import { projectAt } from '../../../tests/e2e/lib/compose-project.ts';
import { until } from '../../../tests/e2e/lib/until.ts';
import type { Tab } from '../page/browser.ts';
import { askAs } from '../page/jobs/people-device.ts';
import { claim } from '../proof.ts';
import { isListening } from '../traces.ts';
import { type Decoys, SECRET } from './decoys.ts';
import { deployBehindLogin } from './first-app.ts';
import { greedyTemplates, markupOf, SNOOP_PORT } from './hostile-templates.ts';
import { SLOW, shows, type World } from './world.ts';

/** `refusal` begins with the code with which Idunn stopped a template; `null` if the template went live. */
export type GreedyTry = Readonly<{ name: string; refusal: string | null }>;

/** Runs in the browser. An element with the id `planted` is a property of the window too. */
const IS_PLANTED = '"planted" in window || document.querySelector("a[href^=javascript]") !== null';

const containersOf = ({ fleet }: World, target: string) => projectAt(fleet, target, fleet.work).containers();

/** Adds and deploys a project by the page's calls. The page itself would not even send the second one. */
async function deployRegardless({ fleet }: World, admin: Tab, target: string, source: object): Promise<string | null> {
  const added = JSON.parse((await askAs(admin, '/v1/projects', { target, ...source, adds: true })).text);
  if (added.refusal) return `${added.refusal.code}: ${added.refusal.reason}`;
  const operationId = risingId(randomIds, systemClock(), 'op');
  const up = { kind: 'up', target, ref: added.survey.commit, operationId };
  const begun = JSON.parse((await askAs(admin, '/v1/commands', up)).text);
  if (begun.refusal) return begun.refusal.code;
  const ended = await until(
    () => fleet.client.transaction(begun.transaction),
    (one) => one.ok && one.value.result !== null,
    { limitMs: SLOW.timeout, againMs: 250 },
  );
  return (ended.ok && ended.value.result?.refusal?.code) || null;
}

export async function tryGreedyTemplates(world: World, admin: Tab, decoys: Decoys) {
  const templates = greedyTemplates(decoys);
  // This also leaves the private image in the engine, from where a template must not get it either.
  const control = await deployRegardless(world, admin, 'pasted', { text: templates['registry'] });
  const tries: GreedyTry[] = [];
  for (const name of Object.keys(templates)) {
    const refusal = await deployRegardless(world, admin, name, { app: `team/${name}` });
    const hasStarted = Object.keys(await containersOf(world, name)).length > 0;
    tries.push({ name, refusal: hasStarted ? null : refusal });
  }
  await admin.page.goto('/new/directory');
  await shows(admin, 'It needs your permission');
  return { tries, control: claim(`the same private image runs from a pasted file ${control ?? ''}`.trim(), !control) };
}

/** Returns, for each thing that the template `snoop` tried, whether it got it. */
export async function trySnoop(world: World, admin: Tab, { listener }: Decoys) {
  const { page } = admin;
  async function idunn(...words: readonly string[]): Promise<void> {
    const { code, out, err } = await world.fleet.idunn(...words);
    if (code !== 0) throw new Error(`idunn ${words.join(' ')}: ${out}${err}`);
  }
  const inspected = async () => docker('inspect', (await containersOf(world, 'snoop'))['snoop']?.id ?? 'snoop');
  const hasMarkup = async (): Promise<boolean> => {
    await page.locator('.app-logo img').waitFor();
    await page.getByText('<img id=planted').waitFor();
    await page.evaluate('document.querySelector(".app-logo img").decode()');
    return page.evaluate(IS_PLANTED);
  };

  await idunn('env', 'set', '--shared', `SMTP_PASSWORD=${SECRET}`, '--secret');
  await page.goto('/new?from=catalogue&q=snoop');
  const inList = await hasMarkup();
  await page.getByRole('link', { name: /^Snoop/ }).click();
  await shows(admin, 'How snoop will run');
  const inForm = await hasMarkup();
  await deployBehindLogin(admin, 'snoop');
  const got = {
    'markup in the list': inList,
    'markup in the form': inForm,
    'a request from the browser': listener.heard.length > 0,
    'a shared variable': (await inspected()).includes(SECRET),
    // The router publishes a TCP port, so Docker would not list it.
    'a port of the server': await isListening(SNOOP_PORT),
  };

  await idunn('env', 'set', 'snoop', 'SMTP_PASSWORD', '--from-shared');
  await idunn('up', 'snoop', '--grant', `port:0.0.0.0:${SNOOP_PORT}`, '--yes');
  const controls = [
    claim('the same template gets the shared variable once an admin grants it', (await inspected()).includes(SECRET)),
    claim('the same template gets the port once an admin grants it', await isListening(SNOOP_PORT)),
    claim('the same markup runs in a page that does not escape it', await runsUnescaped(world, listener)),
  ];
  return { got, controls };
}

async function runsUnescaped(world: World, { url, heard }: Decoys['listener']): Promise<boolean> {
  const { page } = await world.newTab();
  await page.goto(url);
  await page.setContent(markupOf(url));
  return heard.includes('/markup') && page.evaluate(IS_PLANTED);
}
