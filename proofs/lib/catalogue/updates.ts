// The wiki's image and template change, while a member of the team keeps visiting it.
import { until } from '../../../tests/e2e/lib/until.ts';
import type { Tab } from '../page/browser.ts';
import { askAs } from '../page/jobs/people-device.ts';
import { type Claim, claim } from '../proof.ts';
import { BROKEN_MIGRATION, publishWiki, WIKI_FILE, wikiTemplate } from './wiki.ts';
import { press, SLOW, shows, type World } from './world.ts';

/** The wiki as a member of the team sees it. */
export type ReadWiki = (path: string) => Promise<string>;

const PATIENT = { limitMs: SLOW.timeout, againMs: 250 };

/** Waits for the end of the deployment that the page leads to. Returns its refusal's code, or `null` if it is live. */
async function outcomeOf({ fleet }: World, { page }: Tab): Promise<string | null> {
  await page.waitForURL(/transaction=/, SLOW);
  const id = new URL(page.url()).searchParams.get('transaction') ?? '';
  const ended = await until(
    () => fleet.client.transaction(id),
    (one) => one.ok && one.value.result !== null,
    PATIENT,
  );
  return (ended.ok && ended.value.result?.refusal?.code) || null;
}

/** Publishes a version of the template, and opens the page's offer of it. */
export async function reviewChange(world: World, admin: Tab, template: string): Promise<void> {
  await world.publish({ [WIKI_FILE]: template });
  await admin.page.goto('/services/wiki');
  await press(admin, 'Check for changes');
  await press(admin, 'Review the change');
}

export async function editTheme(world: World, admin: Tab): Promise<void> {
  await admin.page.goto('/services/wiki?tab=file');
  const editor = admin.page.getByRole('textbox', { name: 'compose.yaml' });
  await editor.fill((await editor.inputValue()).replace('THEME=light', 'THEME=dark'));
  await press(admin, 'Save and deploy');
  const refusal = await outcomeOf(world, admin);
  if (refusal !== null) throw new Error(`the edit did not go live: ${refusal}`);
}

/** Both the image and the template change before a night. `restart` ends the daemon, and starts it again. */
export async function soundUpdates(world: World, admin: Tab, read: ReadWiki, restart: () => Promise<void>) {
  const { page } = admin;
  await reviewChange(world, admin, wikiTemplate({ edition: 'second' }));
  const difference = (await page.locator('.template-difference').textContent()) ?? '';
  await world.look(admin, 'change');
  await press(admin, 'Close');
  await press(admin, 'Turn off');
  await page.getByRole('button', { name: 'Turn on' }).waitFor();
  await page.goto('about:blank');
  // A daemon that starts without daily updates has no timer for them yet.
  await restart();

  await publishWiki(2);
  // A time that has just passed is due at once, so this stands for the next night.
  const followTags = new Date(Date.now() - 60_000).toISOString().slice(11, 16);
  await page.goto('/');
  const moved = await askAs(admin, '/v1/targets/wiki/project', { followTags });
  if (moved.status >= 300) throw new Error(moved.text);
  const afterNight = await until(
    () => read('/'),
    (text) => text.startsWith('wiki 2'),
    PATIENT,
  );

  await page.goto('/services/wiki');
  await shows(admin, 'The template has changed.');
  await world.look(admin, 'service');
  await press(admin, 'Review the change');
  await press(admin, 'Update and deploy');
  const refusal = await outcomeOf(world, admin);
  return [
    claim('the page shows the template’s difference', /^-.*=first\n\+.*=second$/m.test(difference)),
    claim('the night brought the new image, and not the new template', afterNight.startsWith('wiki 2, first, dark')),
    claim(
      'the sound template went live on request, and kept the admin’s edit',
      refusal === null && (await read('/')).startsWith('wiki 2, second, dark'),
    ),
  ];
}

export async function brokenUpdate(world: World, admin: Tab, read: ReadWiki): Promise<Claim> {
  await reviewChange(world, admin, wikiTemplate({ edition: 'broken', schema: 2 }));
  await press(admin, 'Update and deploy');
  const refusal = await outcomeOf(world, admin);
  await shows(admin, BROKEN_MIGRATION);
  await admin.page.goto('/services/wiki');
  await shows(admin, 'is not live');
  await world.look(admin, 'held-back');
  return claim(
    'a template that fails only on real data was held back, and the page gave its error',
    refusal !== null && (await read('/')).startsWith('wiki 2, second, dark'),
  );
}

/** Returns whether the update got the directory that it asked for. */
export async function greedyUpdate(world: World, admin: Tab, directory: string) {
  await reviewChange(world, admin, wikiTemplate({ edition: 'greedy', mount: `${directory}:/taken` }));
  await press(admin, 'Update and deploy');
  const refusal = await outcomeOf(world, admin);
  return { name: 'a directory, by an update', refusal };
}

export async function conflictingUpdate(world: World, admin: Tab, read: ReadWiki): Promise<Claim> {
  const dialog = admin.page.getByRole('dialog');
  await reviewChange(world, admin, wikiTemplate({ edition: 'third', theme: 'sepia' }));
  const named = await dialog.locator('.notice', { hasText: 'Conflict at line' }).innerText();
  const isBarred = await dialog.getByRole('button', { name: 'Update and deploy' }).isDisabled();
  await world.look(admin, 'conflict');
  const editor = dialog.getByLabel('The merged file');
  await editor.fill((await editor.inputValue()).replace(/^<{7}.*\n([^]*?)^(?:={7}|\|{7})[^]*?^>{7}.*\n/m, '$1'));
  await press(admin, 'Update and deploy');
  await outcomeOf(world, admin);
  return claim(
    'a conflict was named, and went live only once the admin had resolved it',
    /THEME=dark[^]*THEME=sepia/.test(named) && isBarred && (await read('/')).startsWith('wiki 2, third, dark'),
  );
}
