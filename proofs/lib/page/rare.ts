import { join } from 'node:path';
import type { LiveMessage, Status, TargetStatus } from '@idunn/client';
import type { Page } from 'playwright-core';
import { axe } from './browser.ts';

const MARKUP = '<b>Größe</b>';
const SHOWN = [
  'A disk is nearly full for',
  'all services frozen by ada',
  MARKUP,
  'bindings/blog.toml:3:1',
  '0 of 2',
  '1 of 2 replicas serve',
  'Needs api, which is not ready',
  'Its deployment waits for that of api',
  'c0ffee1',
  'worker keeps crashing',
  'PostgreSQL unhealthy',
  'new-cart asleep',
];

/** What the real fleet of the proof does not reach, made up from one of its services. */
export function rareStates({ targets: models, ...fleet }: Status): Pick<LiveMessage, 'fleet' | 'targets'> {
  const since = new Date().toISOString();
  const named = (name: string): TargetStatus => {
    const model = models.find(({ target }) => target === name);
    if (model === undefined) throw new Error(`the fleet has no ${name}`);
    return { ...model, freezes: [{ by: 'ada', reason: MARKUP, since, clearedBy: 'idunn freeze clear --fleet' }] };
  };
  const [model, unused] = [named('storefront'), named('search')];
  const { admitted, continuity, incarnations, dependencies = [] } = model;
  const each = (['serving', 'unproven'] as const).map((state, index) => {
    return { replica: index + 1, state, admitted, phase: null, continuity };
  });
  const at = { state: 'release', directory: '/srv/docs/1' } as const;
  const built = { directory: at.directory, release: '', build: '', revision: 'c0ffee12', carried: null };
  const site = { ...built, flippedAt: since, link: '/srv/docs', linked: at, served: at, endpoint: 'docs.example:443' };
  const lacking = dependencies.map((one) => ({ ...one, provider: 'api', ready: false, because: 'api is not Ready' }));
  const twice = each.flatMap(({ replica }) => incarnations.map((one) => ({ ...one, replica })));
  const replicated = { dependencies: [], incarnations: twice, replicas: { wanted: 2, bound: 2, each } };
  const member = { kind: 'up' as const, ref: null, transaction: null, outcome: null, refusal: null, neededBy: [] };
  const asked = { id: 'batch:1', version: 1, operationId: '1', title: 'up blog', actor: 'user:ada', acceptedAt: since };
  const members = [
    { ...member, target: 'api', state: 'running' as const, after: [] },
    { ...member, target: 'blog', state: 'waiting' as const, after: ['api'] },
  ];
  const batch = { ...asked, parallel: 1, durationMs: null, targets: members, reused: [] };
  const running = { state: 'running', health: null, since, restarts: 0, exitCode: null } as const;
  const container = { ...running, image: null, imageId: null, isOneOff: false, isWebsite: false, ports: [] };
  const containers = ['web', 'worker', 'cache'].map((name) => {
    return { ...container, name, service: name, trouble: name === 'worker' ? 'keeps crashing' : null };
  });
  const inside = { project: { containers, unprotected: [] }, parts: [{ target: 'wiki-postgres', server: 'postgres' }] };
  const alone = { ...model, dependencies: [] };
  const file = join(fleet.directory, 'bindings/blog.toml');
  return {
    fleet: {
      ...fleet,
      incidents: [{ code: 'disk-low', subject: '_fleet', since, detail: '1 GB is free', remedy: 'Run idunn doctor.' }],
      faults: [{ file, line: 3, column: 1, message: 'unknown key', text: `prot = "${'long'.repeat(40)}"` }],
      batches: [{ schema: 'idunn.batch-view/v1', state: 'running', ...batch }],
    },
    targets: [
      { ...model, target: 'api', health: 'degraded', ...replicated },
      { ...unused, target: 'blog' },
      { ...unused, target: 'docs', health: 'healthy', static: site },
      { ...model, target: `shop-${'with-a-long-name-'.repeat(3)}1`, dependencies: lacking },
      { ...alone, target: 'wiki', ...inside },
      { ...alone, target: 'wiki-postgres', partOf: 'wiki', health: 'unhealthy' },
      { ...alone, target: 'wiki-new-cart-0a1b2c', previewOf: 'wiki', health: 'asleep' },
    ],
  };
}

/** Answers what is wrong with how they are drawn, on a desk and on a phone. */
export async function lookAtRare(page: Page, directory?: string): Promise<string[]> {
  await page.getByRole('img', { name: /blog needs api.*needs api \(not ready\)/ }).waitFor();
  const text = (await page.locator('main').textContent()) ?? '';
  const faults = SHOWN.filter((one) => !text.includes(one)).map((one) => `the rare states lack "${one}"`);
  for (const width of [1360, 390]) {
    await page.setViewportSize({ width, height: 860 });
    faults.push(...(await axe(page)).violations);
    if (await page.evaluate('document.documentElement.scrollWidth > innerWidth')) faults.push(`wider than ${width} px`);
    if (directory !== undefined) await page.screenshot({ path: join(directory, `rare-${width}.png`), fullPage: true });
  }
  return faults;
}
