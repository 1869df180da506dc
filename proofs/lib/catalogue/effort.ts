import type { Fleet } from '../../../tests/e2e/lib/fleet.ts';
import type { Tab } from '../page/browser.ts';

/** Runs in the browser. A field of several lines is where a file or a list of settings would be written. */
const LISTEN = `
addEventListener('pointerdown', () => countEffort('clicks', 1), true);
let given = [];
addEventListener('focusin', ({ target }) => (given = String(target.value).split('\\n')), true);
addEventListener('change', ({ target }) => {
  if (!(target instanceof HTMLTextAreaElement)) return;
  countEffort('handLines', target.value.split('\\n').filter((line) => !given.includes(line)).length);
}, true);`;

/** Counts what the users do: their clicks, and the lines that they write into a file's field or a shell. */
export class Effort {
  readonly #counts = { clicks: 0, handLines: 0 };

  /** From now on, each `idunn` command counts as a line. */
  watchShell(fleet: Fleet): void {
    const run = fleet.idunn.bind(fleet);
    fleet.idunn = (...words) => {
      this.#counts.handLines += 1;
      return run(...words);
    };
  }

  /** Call this before the tab loads a page. */
  async watchTab({ page }: Tab): Promise<void> {
    await page.exposeFunction('countEffort', (what: 'clicks' | 'handLines', count: number) => {
      this.#counts[what] += count;
    });
    await page.addInitScript(LISTEN);
  }

  get soFar(): Readonly<Record<'clicks' | 'handLines', number>> {
    return { ...this.#counts };
  }
}
