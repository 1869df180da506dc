// The proof's site, with what its data should be, and all that has gone wrong so far.
import { until } from '../../../tests/e2e/lib/until.ts';
import { differences, type Inventory, inventoryOf, lostWrites } from './audit.ts';
import type { Release } from './files.ts';
import { idle } from './processes.ts';
import { type Deployment, deploy, NAME, type Site } from './site.ts';

/** How long the project may stay down once the cause is gone. Nobody types a command meanwhile. */
const RECOVERY_MS = 120_000;
const DIFFERENCES_SHOWN = 6;

export class Stage {
  readonly site: Site;
  readonly note: (text: string) => void;
  readonly lost = new Set<string>();
  /** The steps after which the project did not come back by itself. */
  readonly stuckDown: string[] = [];
  /** The steps after which the data differed in content, owners or modes. */
  readonly unequal: string[] = [];
  expected: Inventory = new Set();
  #version = 0;

  constructor(site: Site, note: (text: string) => void) {
    this.site = site;
    this.note = note;
  }

  deploy(release: Omit<Release, 'version'> = {}): Promise<Deployment> {
    return deploy(this.site, { ...release, version: ++this.#version });
  }

  /** Waits until Idunn has nothing left to do, and the project takes writes. Throws if that does not come. */
  async recover(step: string): Promise<void> {
    const { project, clients } = this.site;
    const isAtRest = async (): Promise<boolean> => {
      const status = await project.fleet.client.status(NAME);
      return status.ok && status.value.targets[0]?.transaction === null;
    };
    const hasEnded = await until(isAtRest, Boolean, { limitMs: RECOVERY_MS, againMs: 250 }).catch(() => false);
    if (hasEnded && (await clients.takesWrites(RECOVERY_MS))) return idle();
    this.stuckDown.push(step);
    throw new Error(`The project is stuck after ${step}:\n${(await project.idunn('status', NAME)).out}`);
  }

  /** Returns whether the data is as expected, and has every acknowledged write. */
  async audit(step: string): Promise<boolean> {
    const { clients, disk } = this.site;
    await clients.stop();
    const [found, lost] = await Promise.all([inventoryOf(this.site), lostWrites(this.site)]);
    clients.start();
    const changed = differences(this.expected, found);
    const newlyLost = lost.filter((id) => !this.lost.has(id));
    for (const id of newlyLost) this.lost.add(id);
    if (changed.length > 0) this.unequal.push(step);
    // Each difference is blamed on one step.
    this.expected = found;
    const { usedBytes, totalBytes } = await disk.usage();
    const used = `${Math.round((100 * usedBytes) / totalBytes)} % of the disk are used`;
    const summary = `${step}: ${newlyLost.length} lost, ${changed.length} differences; ${used}`;
    this.note([summary, ...changed.slice(0, DIFFERENCES_SHOWN)].join('\n'));
    return changed.length === 0 && newlyLost.length === 0;
  }

  async check(step: string): Promise<boolean> {
    await this.recover(step);
    return this.audit(step);
  }
}
