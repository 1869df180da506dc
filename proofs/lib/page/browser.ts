import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import type { AxeResults } from 'axe-core';
import { type Browser, chromium, type Page } from 'playwright-core';

export const CHROMIUM = '/usr/bin/chromium';
const AXE = readFileSync(fileURLToPath(import.meta.resolve('axe-core/axe.min.js')), 'utf8');

export const launchBrowser = (): Promise<Browser> => chromium.launch({ executablePath: CHROMIUM });

export interface Tab {
  readonly page: Page;
  /** Errors on the console, those of the content security policy among them, and requests to another origin. */
  readonly complaints: string[];
}

export async function openTab(browser: Browser, origin: string, width = 1360, height = 860): Promise<Tab> {
  const context = await browser.newContext({ baseURL: origin, viewport: { width, height } });
  const page = await context.newPage();
  const complaints: string[] = [];
  page.on('pageerror', (error) => complaints.push(String(error)));
  page.on('console', (message) => {
    if (message.type() === 'error') complaints.push(`${message.text()} (${message.location().url})`);
  });
  page.on('request', (request) => {
    if (new URL(request.url()).origin !== origin) complaints.push(`a request to ${request.url()}`);
  });
  return { page, complaints };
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
