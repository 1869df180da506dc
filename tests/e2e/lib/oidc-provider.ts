import { type ProviderOptions, startTestProvider } from '@idunn/daemon/testing';
import type { Page } from 'playwright-core';

/** Starts a real OpenID Connect provider. `logIn` fills in its form, in a page that is on its way there. */
export async function startProvider(options: ProviderOptions) {
  const provider = await startTestProvider(options);
  async function logIn(page: Page, user: string): Promise<void> {
    await page.getByLabel('User name').fill(user);
    await page.getByRole('button', { name: 'Sign in' }).click();
    await page.waitForURL((url) => url.origin !== provider.issuer);
  }
  return { ...provider, logIn };
}
