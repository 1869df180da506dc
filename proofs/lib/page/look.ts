// For work on the page.
//   look.ts serve [SOCKET]        serves the built page for a scratch fleet's socket, or for a demo fleet
//   look.ts shoot PREFIX URL...   writes screenshots in both themes and at a phone's width, and prints what axe finds
//   look.ts jobs GROUP [FOLDER]   does one group of the proof's jobs, with screenshots; in full with IDUNN_PAGE_FULL=1
import { once } from 'node:events';
import { join } from 'node:path';
import { demoFleet } from './demo.ts';
import { preview, relayTo } from './preview.ts';

const [verb, first, ...urls] = process.argv.slice(2);
if (verb === 'serve') await serve(first);
else if (verb === 'shoot' && first !== undefined) await shoot(first);
else if (verb === 'jobs' && first !== undefined) await doJobs(first, urls[0]);
else throw new Error('usage: look.ts serve [SOCKET] | look.ts shoot PREFIX URL... | look.ts jobs GROUP [FOLDER]');

async function serve(socket: string | undefined): Promise<void> {
  const ends: (() => Promise<void>)[] = [];
  const signalled = Promise.race([once(process, 'SIGINT'), once(process, 'SIGTERM')]);
  try {
    const scope = { passed: true, after: (end: () => Promise<void>) => ends.push(end), diagnostic: console.error };
    const fleet = socket === undefined ? (await demoFleet(scope)).fleet : null;
    const server = await preview(relayTo(socket ?? join(fleet?.runtime ?? '', 'operator.sock')));
    console.log(
      JSON.stringify({
        origin: server.origin,
        pid: process.pid,
        fleet: fleet?.directory,
        repository: fleet?.repository,
      }),
    );
    await signalled;
    server.close();
  } finally {
    for (const end of ends) await end();
  }
}

async function shoot(prefix: string): Promise<void> {
  const { axe, launchBrowser, openTab } = await import('./browser.ts');
  const browser = await launchBrowser();
  for (const [index, url] of urls.entries()) {
    const { page, complaints, settled } = await openTab(browser, new URL(url).origin);
    await page.goto(url);
    await settled();
    for (const look of ['light', 'dark', 'phone'] as const) {
      await page.emulateMedia({ colorScheme: look === 'dark' ? 'dark' : 'light' });
      if (look === 'phone') await page.setViewportSize({ width: 390, height: 800 });
      const { violations } = await axe(page);
      const path = `${prefix}-${index}-${look}.png`;
      await page.screenshot({ path, fullPage: true });
      console.log([path, ...violations, ...complaints.splice(0)].join('\n  '));
    }
    await page.close();
  }
  await browser.close();
}

async function doJobs(group: string, directory: string | undefined): Promise<void> {
  const { runJobs } = await import('./jobs/run.ts');
  await using browser = await (await import('./browser.ts')).launchBrowser();
  const quick = process.env['IDUNN_PAGE_FULL'] === undefined;
  const { report, ...result } = await runJobs(group, browser, quick, directory);
  console.log({ ...result, violations: Object.values(report).flatMap(({ violations }) => violations) });
}
