import { existsSync, readFileSync } from 'node:fs';
import { setTimeout } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import type { AxeResults } from 'axe-core';
import { type Browser, chromium, type Page, type Request } from 'playwright-core';

export const CHROMIUM = '/usr/bin/chromium';
export const NO_CHROMIUM = !existsSync(CHROMIUM) && `${CHROMIUM} is missing`;
const AXE = readFileSync(fileURLToPath(import.meta.resolve('axe-core/axe.min.js')), 'utf8');
const STREAMS = /\/v1\/(?:live|events)|follow|[?&]after=/;
const SETTLE_LIMIT_MS = 60_000;
const QUIET_FRAMES = 4;
const IDLE = { usedMs: 50, withinMs: 500, looks: 20 };

/**
 * Playwright's debugger makes V8 take stack traces, for which it would parse whole scripts again on the page's thread.
 * That lengthens the first task from 5 ms to 28 ms, and no user's browser does it.
 */
export const launchBrowser = (): Promise<Browser> =>
  chromium.launch({ executablePath: CHROMIUM, args: ['--js-flags=--no-enable-lazy-source-positions'] });

/** A new window of Chromium loads pages of its own, such as the address bar's, which take both cores for a while. */
export async function whenIdle(browser: Browser): Promise<void> {
  const session = await browser.newBrowserCDPSession();
  const usedMs = async (): Promise<number> =>
    (await session.send('SystemInfo.getProcessInfo')).processInfo.reduce((sum, one) => sum + one.cpuTime * 1_000, 0);
  for (let looks = 0; looks < IDLE.looks; looks += 1) {
    const before = await usedMs();
    await setTimeout(IDLE.withinMs);
    if ((await usedMs()) - before <= IDLE.usedMs) break;
  }
  await session.detach();
}

export interface Tab {
  readonly page: Page;
  /** Errors on the console, those of the content security policy among them, and requests to another origin. */
  readonly complaints: string[];
  /** Waits until the view has its heading and all its answers, and is painted. */
  settled(this: void): Promise<void>;
}

export async function openTab(browser: Browser, origin: string, width = 1360, height = 860): Promise<Tab> {
  const context = await browser.newContext({ baseURL: origin, viewport: { width, height } });
  context.setDefaultTimeout(SETTLE_LIMIT_MS);
  const page = await context.newPage();
  const complaints: string[] = [];
  page.on('pageerror', (error) => complaints.push(String(error)));
  page.on('console', (message) => {
    if (message.type() === 'error') complaints.push(`${message.text()} (${message.location().url})`);
  });
  page.on('request', (request) => {
    if (new URL(request.url()).origin !== origin) complaints.push(`a request to ${request.url()}`);
  });
  const asked = new Set<Request>();
  page.on('request', (request) => STREAMS.test(request.url()) || asked.add(request));
  page.on('requestfinished', (request) => asked.delete(request));
  page.on('requestfailed', (request) => asked.delete(request));
  page.on('framenavigated', () => asked.clear());
  const settled = async (): Promise<void> => {
    await page.locator('main h1:not(.empty)').first().waitFor();
    const signal = AbortSignal.timeout(SETTLE_LIMIT_MS);
    for (let quiet = 0; quiet < QUIET_FRAMES; quiet = asked.size === 0 ? quiet + 1 : 0) {
      if (signal.aborted) throw new Error(`no answer to ${[...asked].map((request) => request.url()).join(', ')}`);
      await page.evaluate('new Promise(requestAnimationFrame)');
    }
  };
  return { page, complaints, settled };
}

/** What axe finds on the page as it stands, with all rules that it enables by default. */
export async function axe(page: Page): Promise<{ readonly passes: number; readonly violations: readonly string[] }> {
  if (await page.evaluate('typeof axe === "undefined"')) await page.evaluate(AXE);
  const { passes, violations } = await page.evaluate<AxeResults>('axe.run({ resultTypes: ["violations"] })');
  return {
    passes: passes.length,
    violations: violations.flatMap(({ id, nodes }) =>
      nodes.map(({ target, failureSummary }) => `${id} at ${target.join(' ')}: ${failureSummary}`),
    ),
  };
}
