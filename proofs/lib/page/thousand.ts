import { join } from 'node:path';
import type { LiveMessage, Status, Summaries, TargetHealth, TargetStatus } from '@idunn/client';
import { liveMessage } from '@idunn/schemas';
import type { Browser } from 'playwright-core';
import { axe, openTab, whenIdle } from './browser.ts';
import { preview } from './preview.ts';
import { lookAtRare, rareStates } from './rare.ts';

export const SERVICES = 1_000;
const IN_A_MESSAGE = 100;
/** The daemon reads so many services in each turn, and each has a newer probe than before. */
const TURN = { everyMs: 500, services: 50 };
const HEALTHS: readonly TargetHealth[] = [
  'unhealthy',
  'degraded',
  'waiting',
  'unknown',
  'deploying',
  'down',
  'never-run',
];

/** `drawn(where, text)` answers after the first frame with the text. The task after a frame follows its paint. */
const INSTRUMENTS = `
  window.longTasks = [];
  new PerformanceObserver((list) => longTasks.push(...list.getEntries().map(({ duration }) => duration)))
    .observe({ type: 'longtask' });
  window.fourFrames = async () => {
    for (let count = 0; count < 4; count += 1) await new Promise(requestAnimationFrame);
  };
  window.drawn = (where, text) => new Promise((resolve, reject) => {
    const limit = setTimeout(() => reject(new Error(where + ' does not show ' + text)), 60_000);
    const look = () => {
      if (!document.querySelector(where)?.textContent.includes(text)) return;
      watch.disconnect();
      clearTimeout(limit);
      requestAnimationFrame(() => setTimeout(() => resolve(Date.now())));
    };
    const watch = new MutationObserver(look);
    watch.observe(document, { subtree: true, childList: true, characterData: true });
    look();
  });`;

export interface Timing {
  /** From the write of a message to the painted frame. */
  readonly drawnMs: readonly number[];
  readonly longTasksMs: Readonly<Record<'load' | 'changes' | 'use' | 'planted', readonly number[]>>;
  readonly rows: number;
  readonly shapes: number;
  /** The first request for summaries named every service that was drawn. */
  readonly asksOnce: boolean;
  readonly reachesLast: boolean;
  readonly emptyLeadsOn: boolean;
  readonly faults: readonly string[];
}

/**
 * The built page before a feed of 1,000 services. They are renamed copies of one real service’s status, and no
 * daemon sends them: this measures the page alone.
 */
export async function thousand(browser: Browser, real: Status, changes: number, directory?: string): Promise<Timing> {
  const { targets: models, ...fleet } = real;
  const targets = copiesOf(models);
  let reader: { write(text: string): unknown } | undefined;
  const textOf = (fields: Partial<LiveMessage>): string => {
    const message = { schema: 'idunn.live/v1', at: new Date().toISOString(), targets: [], removed: [], complete: true };
    return `data: ${JSON.stringify(liveMessage.parse({ ...message, ...fields }))}\n\n`;
  };
  const send = (fields: Partial<LiveMessage>): number => {
    const text = textOf(fields);
    const sentAt = Date.now();
    reader?.write(text);
    return sentAt;
  };
  // Made beforehand: checking them would take a core from the page while it loads.
  let whole = Array.from({ length: SERVICES / IN_A_MESSAGE }, (_, index) => {
    const [from, to] = [index * IN_A_MESSAGE, (index + 1) * IN_A_MESSAGE];
    return textOf({
      ...(from === 0 && { reset: true, fleet }),
      targets: targets.slice(from, to),
      complete: to === SERVICES,
    });
  });
  const summarized: string[][] = [];
  const server = await preview((asked, answer) => {
    const names = asked.url?.split('/v1/summaries?targets=')[1]?.split(',');
    if (names !== undefined) {
      summarized.push(names);
      answer.end(JSON.stringify(summariesOf(names)));
      return;
    }
    reader = answer.writeHead(200, { 'content-type': 'text/event-stream' });
    for (const text of whole) reader.write(text);
  });
  /** A page that reconnects must get the new fleet too, as it would from a daemon. */
  const replaceFleet = (fields: Partial<LiveMessage>): void => {
    targets.length = 0;
    whole = [textOf({ reset: true, ...fields })];
    reader?.write(whole.join(''));
  };
  let read = 0;
  const beat = setInterval(() => {
    send({ targets: targets.slice(read, read + TURN.services) });
    read = (read + TURN.services) % SERVICES;
  }, TURN.everyMs);
  const { page, complaints } = await openTab(browser, server.origin);
  // Playwright's locators bring a large script into the page, so none is used while tasks are counted.
  const frames = () => page.evaluate('fourFrames()');
  const longTasks = (): Promise<number[]> => page.evaluate('fourFrames().then(() => longTasks.splice(0))');
  try {
    await page.addInitScript(INSTRUMENTS);
    await whenIdle(browser);
    await page.goto('/');
    await page.evaluate(`drawn('.needs', 'service-0000')`);
    await page.evaluate(`drawn('.services', 'last hour')`);
    const load = await longTasks();
    const drawnFirst = await page.evaluate<string[]>(
      `[...document.querySelectorAll('[data-service]')].map(({ dataset }) => dataset.service)`,
    );
    const asksOnce = drawnFirst.every((name) => summarized[0]?.includes(name));

    // Each change lifts another service from far down to the top, lets the last one sink, and so moves the graph too.
    const drawnMs: number[] = [];
    let before: TargetStatus[] = [];
    for (let turn = 0; turn < changes; turn += 1) {
      const index = HEALTHS.length + ((turn * 137 + 500) % (SERVICES - HEALTHS.length));
      const one = targets[index];
      if (one === undefined) throw new Error('there is no such copy');
      const since = new Date().toISOString();
      const incident = { code: 'made-up', subject: one.target, since, detail: `change ${turn}.`, remedy: 'None.' };
      await page.evaluate(`void (window.next = drawn('.services', '${incident.detail}'))`);
      targets[index] = { ...one, health: 'unhealthy', incidents: [incident] };
      const sentAt = send({ targets: [...before, targets[index]] });
      drawnMs.push((await page.evaluate<number>('next')) - sentAt);
      targets[index] = one;
      before = [one];
      await frames();
    }
    const duringChanges = await longTasks();

    await page.mouse.move(600, 500);
    for (let step = 0; step < 10; step += 1) {
      await page.mouse.wheel(0, 400);
      await frames();
    }
    await page.keyboard.press('/');
    await page.keyboard.type('ice-099', { delay: 50 });
    const use = await longTasks();
    const isLinked = page.url().endsWith('?q=ice-099');
    await page.evaluate('setTimeout(() => { for (const end = Date.now() + 70; Date.now() < end; ); })');
    const planted = await longTasks();

    await page.goto('/');
    await page.locator('.need').first().waitFor();
    if (directory !== undefined) await page.screenshot({ path: join(directory, 'thousand.png') });
    const rows = await page.locator('[data-service]').count();
    const shapes = await page.evaluate<number>(
      `new Set([...document.querySelectorAll('search .shape')].map((shape) => shape.innerHTML)).size`,
    );
    const { violations } = await axe(page);
    // In a narrower window rows wrap, so they are taller than the list estimates.
    const size = page.viewportSize();
    await page.setViewportSize({ width: 1_000, height: 860 });
    await page.keyboard.press('End');
    await page.locator(`[data-index="${SERVICES - 1}"]`).waitFor();
    const reachesLast = isLinked && (await page.locator('[data-index="0"]').count()) === 0;
    if (size !== null) await page.setViewportSize(size);

    await page.evaluate('scrollTo(0, 0)');
    replaceFleet(rareStates(real));
    const rare = await lookAtRare(page, directory);

    replaceFleet({ fleet, targets: models.filter(({ target }) => target === 'observer') });
    const emptyLeadsOn = (await page.getByRole('link', { name: 'Add your first' }).getAttribute('href')) === '/new';
    const faults = [...violations, ...rare, ...(await axe(page)).violations, ...complaints];
    const longTasksMs = { load, changes: duringChanges, use, planted };
    return { drawnMs, longTasksMs, rows, shapes, asksOnce, reachesLast, emptyLeadsOn, faults };
  } finally {
    clearInterval(beat);
    await page.context().close();
    server.close();
  }
}

function summariesOf(names: readonly string[]): Summaries {
  const commit = { commit: 'c0ffee12', commitSubject: 'Show delivery dates in the cart' };
  const outcome = { title: 'Deployed', tone: 'good', error: null } as const;
  const deployment = { transaction: 'tx-1', at: new Date().toISOString(), who: 'ada', ...commit, ...outcome };
  const services = names.map((target, index) => {
    const requests = Array.from({ length: 30 }, (_, step) => Math.round(60 + 40 * Math.sin(index + step / 3)));
    const errors = requests.map((count) => (count % 31 === 0 ? 4 : 0));
    return { target, requests, errors, memoryBytes: requests.map(() => null), deployment };
  });
  return { schema: 'idunn.summaries/v1', stepMs: 120_000, services };
}

/** Nine in ten need a service of their ten. The first seven have each health but `healthy`. */
function copiesOf(models: readonly TargetStatus[]): TargetStatus[] {
  const model = models.find(({ target }) => target === 'storefront');
  if (model?.health !== 'healthy') throw new Error('the model of the copies is not healthy');
  const nameOf = (index: number): string => `service-${String(index).padStart(4, '0')}`;
  return Array.from({ length: SERVICES }, (_, index) => {
    const provider = nameOf(index - (index % 10));
    const dependencies = index % 10 === 0 ? [] : (model.dependencies ?? []).map((one) => ({ ...one, provider }));
    return { ...model, target: nameOf(index), health: HEALTHS[index] ?? 'healthy', dependencies };
  });
}
