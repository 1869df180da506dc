import type { App } from './app.ts';
import { type Deployment, Search } from './deployed.ts';

export interface Tried {
  readonly name: string;
  readonly app: App;
  readonly verdict: Deployment['verdict'];
}

/** What one run of the proof has seen. */
export class Results {
  readonly sound: Tried[] = [];
  readonly broken: Tried[] = [];
  /** The broken upgrades that were tried again with the owner's check. */
  readonly checked: Tried[] = [];
  /** The apps that worked after `idunn rollback`, and those that failed although it succeeded. */
  readonly rollbacks: string[] = [];
  readonly brokenByRollback: string[] = [];
  /** What Idunn asked about sound upgrades, each as `UPGRADE: CONSENT`. */
  readonly questions: string[] = [];
  readonly search = new Search();
  readonly note: (text: string) => void;

  constructor(note: (text: string) => void) {
    this.note = note;
  }

  /** The counts over the apps that `counts` chooses. */
  figures(counts: (app: App) => boolean) {
    const number = (list: readonly Tried[], ...verdicts: readonly Tried['verdict'][]): number =>
      list.filter(({ app, verdict }) => counts(app) && verdicts.includes(verdict)).length;
    return {
      soundUpgrades: number(this.sound, 'passed', 'warned', 'stopped'),
      falseStops: number(this.sound, 'stopped'),
      warned: number(this.sound, 'warned'),
      brokenUpgrades: number(this.broken, 'passed', 'warned', 'stopped'),
      stopped: number(this.broken, 'stopped'),
      stoppedOrWarned: number(this.broken, 'stopped', 'warned'),
      stoppedWithCheck: number([...this.broken, ...this.checked], 'stopped'),
    };
  }
}

export const namesOf = (list: readonly Tried[], ...verdicts: readonly Tried['verdict'][]): string[] =>
  list.filter(({ verdict }) => verdicts.includes(verdict)).map(({ name }) => name);
