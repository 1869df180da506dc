import { hasInternalTerm } from '@idunn/client/words';
import type { Page } from 'playwright-core';

/** Runs in the browser. Collects the texts, tooltips and labels, except under a tab or a fold named “Details”. */
const TEXTS_OUTSIDE_DETAILS = `(() => {
  const isDetails = (label) => label?.textContent.trim() === 'Details';
  const tab = [...document.querySelectorAll('.tabs [aria-current=page]')].find(isDetails);
  const exempt = new Set([
    ...(tab?.closest('.tabs').parentElement.querySelectorAll(':scope > .tabs ~ *') ?? []),
    ...[...document.querySelectorAll('summary')].filter(isDetails).map((summary) => summary.parentElement),
  ]);
  const textsIn = (node) => {
    if (node instanceof Text) return [node.data];
    if (!(node instanceof Element) || exempt.has(node)) return [];
    const labels = ['title', 'aria-label', 'placeholder'].flatMap((name) => node.getAttribute(name) ?? []);
    return [...labels, ...[...node.childNodes].flatMap(textsIn)];
  };
  return textsIn(document.body);
})()`;

/** One fault for each text outside “Details” that has a term of the engine. */
export async function internalTermsOn(page: Page): Promise<string[]> {
  const texts = await page.evaluate<string[]>(TEXTS_OUTSIDE_DETAILS);
  return [...new Set(texts.filter(hasInternalTerm))].map((text) => `internal term outside Details: ${text}`);
}
