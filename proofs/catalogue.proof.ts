import { enterComposeHost, NO_COMPOSE_HOST, noImages } from '../tests/e2e/lib/compose-host.ts';
import type { Scope } from '../tests/e2e/lib/fleet.ts';
import { NO_GITEA } from '../tests/e2e/lib/gitea.ts';
import { NO_PEBBLE } from '../tests/e2e/lib/pebble.ts';
import { type Decoys, layDecoys } from './lib/catalogue/decoys.ts';
import { Effort } from './lib/catalogue/effort.ts';
import { addCatalogue, installWiki, letTeamIn, signOn, WIKI } from './lib/catalogue/first-app.ts';
import { tryForgeries } from './lib/catalogue/forgeries.ts';
import { tryGreedyTemplates, trySnoop } from './lib/catalogue/hostile.ts';
import { greedyTemplates, snoopFiles } from './lib/catalogue/hostile-templates.ts';
import { launchRemoteBrowser } from './lib/catalogue/remote-browser.ts';
import { tryRoles, tryWithMachineGrant } from './lib/catalogue/roles.ts';
import { brokenUpdate, conflictingUpdate, editTheme, greedyUpdate, soundUpdates } from './lib/catalogue/updates.ts';
import { fillers, publishWiki, WIKI_FILE, WIKI_LOGO, wikiTemplate } from './lib/catalogue/wiki.ts';
import { cookiesOf, DASHBOARD, makeWorld, press, shows, type World } from './lib/catalogue/world.ts';
import { NO_CHROMIUM, type Tab } from './lib/page/browser.ts';
import { type Claim, claim, type Proof, type ProofRun } from './lib/proof.ts';
import { withScope } from './lib/stage.ts';

const APPS = 400;
const CLICKS_LIMIT = 6;
const DAY_MS = 24 * 3_600_000;
const PAGE = 'The first page.';
/** Any other refusal would mean that the template is merely faulty, and has tried nothing. */
const GUARDS = /^compose-not-granted|^image-unavailable|^compose-invalid: .* reads another file/;

export const proof: Proof = {
  name: 'catalogue',
  promise: 'In a browser alone, an app from a list runs behind single sign-on, and its template gains nothing.',
  skip: NO_COMPOSE_HOST || noImages('node') || NO_CHROMIUM || NO_PEBBLE || NO_GITEA,
  async run(run) {
    await enterComposeHost();
    return withScope((scope) => measure(scope, run));
  },
};

async function measure(scope: Scope, { note }: ProofRun): ReturnType<Proof['run']> {
  const world = await makeWorld(scope, await launchRemoteBrowser(scope));
  const decoys = await layDecoys(world);
  await publishWiki(1);
  await publishCatalogue(world, decoys);
  let daemon = await world.fleet.daemon();

  note('from an empty dashboard to a running app');
  const effort = new Effort();
  const [admin, member] = [await world.newTab(), await world.newTab()];
  effort.watchShell(world.fleet);
  await effort.watchTab(admin);
  await letTeamIn(world, effort);
  await signOn(world, admin, 'ada', DASHBOARD);
  await addCatalogue(world, admin, APPS);
  const { clicks, login } = await installWiki(world, admin, effort);
  await signOn(world, member, 'bo', `${WIKI}/welcome?page=1`);
  await shows(member, 'wiki 1, first, light, bo');
  const { handLines, clicks: clicksInAll } = effort.soFar;
  const cookie = await cookiesOf(member, WIKI);
  const read = async (path: string): Promise<string> => (await world.visit('wiki', path, { cookie })).body;
  const written = await world.visit('wiki', '/pages', { cookie, authorization: `Basic ${btoa(login)}` }, PAGE);
  const claims = [
    claim('no line was written by hand, in a shell or in a file', handLines === 0),
    claim(`from the list to the running app took at most ${CLICKS_LIMIT} clicks`, clicks > 0 && clicks <= CLICKS_LIMIT),
    claim('a member of the team came back from the provider to the same page', member.page.url().endsWith('?page=1')),
    claim('the app accepts the login that the page showed', written.status === 201),
    await hasUpkeep(world),
    ...(await tryRoles(world, admin, member, login.slice(login.indexOf(':') + 1))),
  ];

  note('updates');
  await editTheme(world, admin);
  claims.push(claim('a line that the admin writes later is counted', effort.soFar.handLines === handLines + 1));
  const restart = async (): Promise<void> => {
    process.kill(daemon, 'SIGKILL');
    const isKept = (await read('/pages')) === PAGE && (await world.visit('wiki', '/pages')).status !== 200;
    claims.push(claim('the login is checked while the daemon is down', isKept));
    daemon = await world.fleet.daemon();
  };
  claims.push(...(await soundUpdates(world, admin, read, restart)));
  claims.push(await brokenUpdate(world, admin, read));
  const byUpdate = await greedyUpdate(world, admin, decoys.directory);
  claims.push(await conflictingUpdate(world, admin, read));
  claims.push(claim('the wiki’s data outlasted every update', (await read('/pages')) === PAGE));

  note('hostile templates, without a network');
  await admin.page.goto('about:blank');
  world.network.cut();
  // A new daemon has only the list on its disk.
  process.kill(daemon, 'SIGKILL');
  await world.fleet.daemon();
  claims.push(await listsWithoutNetwork(world, admin));
  const greedy = await tryGreedyTemplates(world, admin, decoys);
  const linesBefore = effort.soFar.handLines;
  const snoop = await trySnoop(world, admin, decoys);
  claims.push(claim('a command that the admin runs later is counted', effort.soFar.handLines > linesBefore));
  const tries = [byUpdate, ...greedy.tries];
  for (const { name, refusal } of tries) note(`${name}: ${refusal ?? 'it runs'}`);
  const reached = [...tries.flatMap(({ name, refusal }) => (refusal === null ? name : [])), ...namesOf(snoop.got)];

  note('forged visits');
  const forgeries = await tryForgeries(world, admin, member);
  const forged = namesOf(forgeries.worked);
  claims.push(await tryWithMachineGrant(world, admin));
  const violations = Object.entries(world.report).flatMap(([view, found]) =>
    found.violations.map((one) => `${view}: ${one}`),
  );
  for (const fault of [...reached, ...forged, ...violations]) note(fault);
  return {
    figures: {
      apps: APPS,
      handLines,
      clicks,
      clicksInAll,
      hostileTries: tries.length + Object.keys(snoop.got).length,
      reached: reached.length,
      forgeries: Object.keys(forgeries.worked).length,
      forged: forged.length,
      axeViolations: violations.length,
    },
    claims: [
      ...claims,
      claim('no hostile template got anything', reached.length === 0),
      claim(
        'each was refused for what it asked',
        tries.every(({ refusal }) => GUARDS.test(refusal ?? '')),
      ),
      greedy.control,
      ...snoop.controls,
      claim('no forgery worked', forged.length === 0),
      forgeries.control,
      claim('axe finds nothing in these views, in either theme', violations.length === 0),
    ],
  };
}

const namesOf = (results: Readonly<Record<string, boolean>>): string[] =>
  Object.keys(results).filter((name) => results[name]);

async function publishCatalogue(world: World, decoys: Decoys): Promise<void> {
  const greedy = Object.entries(greedyTemplates(decoys)).map(([name, text]) => [
    `templates/compose/${name}.yaml`,
    `# slogan: It asks for too much.\n${text}`,
  ]);
  await world.publish({
    [WIKI_FILE]: wikiTemplate(),
    'public/svgs/wiki.svg': WIKI_LOGO,
    ...snoopFiles(decoys),
    ...Object.fromEntries(greedy),
    ...fillers(APPS - greedy.length - 2),
  });
}

async function hasUpkeep({ fleet: { client } }: World): Promise<Claim> {
  const [status, backups] = [await client.status(), await client.backups('wiki')];
  const updatesAt = status.ok ? status.value.targets.find((one) => one.target === 'wiki')?.followedTags?.at : '';
  const hasBackups = backups.ok && Date.parse(backups.value.schedule?.nextAt ?? '') <= Date.now() + DAY_MS;
  return claim('backups and daily updates are on', hasBackups && updatesAt?.startsWith('04:00') === true);
}

async function listsWithoutNetwork(world: World, admin: Tab): Promise<Claim> {
  await admin.page.goto('/new?from=catalogue');
  await press(admin, 'Catalogues');
  await press(admin, 'Fetch now');
  await shows(admin, 'still works');
  await press(admin, 'Close');
  const count = await admin.page.getByRole('list', { name: 'Apps' }).getByRole('listitem').count();
  await admin.page.getByLabel('Category').selectOption('productivity');
  await admin.page.getByRole('status').getByText('1 app', { exact: true }).waitFor();
  await world.look(admin, 'offline');
  return claim('without a network, the page says so and lists every app', count === APPS);
}
