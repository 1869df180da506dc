// An owner's own check: Chromium logs in through the app's form, and waits for the user's data.
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { Image } from '../../../tests/e2e/lib/compose-host/images.ts';
import { docker } from '../../../tests/e2e/lib/compose-host.ts';
import type { App, Site } from './app.ts';
import { imageOf, NODE } from './images.ts';
import { publish, type Release } from './release.ts';

const CHROMIUM = '/usr/lib/chromium';
const PLAYWRIGHT = join(import.meta.dirname, '../../../node_modules/playwright-core');
const WAIT_LIMIT_MS = 30_000;
/** The exit code of a script that has failed in a browser that runs. */
const FAILED = 3;

export const NO_BROWSER = !existsSync(join(CHROMIUM, 'chromium')) && 'Debian’s chromium is not installed';

/** Chromium loads the modules of NSS only when it runs, and needs a font. */
const BROWSER = {
  programs: { [`${CHROMIUM}/chromium`]: `${CHROMIUM}/chromium` },
  script: `cp -rn ${CHROMIUM} usr/lib; host=/usr/lib/$(uname -m)-linux-gnu
    mkdir -p .$host etc usr/share/fonts app/node_modules
    cp -L $host/libsoftokn3.so $host/libfreebl*.so $host/libnssckbi.so $host/libsqlite3.so.0 .$host
    cp -rL /etc/fonts etc; cp -r /usr/share/fonts/truetype/dejavu usr/share/fonts`,
};

const programOf = (statements: string): string => `import { chromium } from 'playwright-core';
const args = ['--disable-gpu', '--disable-quic', '--disable-dev-shm-usage'];
const browser = await chromium.launch({ executablePath: '${CHROMIUM}/chromium', args });
const page = await browser.newPage({ baseURL: process.env.URL });
page.setDefaultTimeout(${WAIT_LIMIT_MS});
try {
${statements}
} catch (error) {
  console.error(error.message);
  process.exitCode = ${FAILED};
}
await browser.close();
`;

export const browserImage = (statements = ''): Image =>
  imageOf(
    [
      NODE,
      BROWSER,
      { copies: { '/app/node_modules/playwright-core': PLAYWRIGHT } },
      { texts: { '/app/check.mjs': programOf(statements) } },
    ],
    { Cmd: ['node', 'check.mjs'] },
  );

/** The same release with the service that Idunn runs on the copy. */
export function withCheck(app: App, { images, files }: Release): Release {
  const reference = `login-check:${app.name}`;
  const service = `  login-check:
    image: ${reference}
    profiles: [idunn-check]
    environment:
      URL: http://web:${app.port}
`;
  return {
    images: { ...images, [reference]: browserImage(app.browserCheck) },
    files: { ...files, 'compose.yaml': files['compose.yaml'] + service },
  };
}

/** Runs statements of Playwright, which get `page`, against the site. It rejects only if no browser runs. */
export async function failsInBrowser({ url }: Site, statements: string): Promise<boolean> {
  await publish({ 'browser:latest': browserImage() });
  const program = ['node', '--input-type=module', '--eval', programOf(statements)];
  try {
    await docker('run', '--rm', '--network=host', `--env=URL=${url}`, 'browser', ...program);
    return false;
  } catch (error) {
    const { code, stderr } = error as { code: unknown; stderr: string };
    if (code !== FAILED) throw error;
    console.error(stderr.split('\n').slice(0, 3).join(' '));
    return true;
  }
}
