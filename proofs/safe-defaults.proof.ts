import { kindOfConsent } from '@idunn/kernel';
import { enterComposeHost, NO_COMPOSE_HOST } from '../tests/e2e/lib/compose-host.ts';
import { claim, type Proof } from './lib/proof.ts';
import { FIGURES } from './lib/safe-defaults/compare.ts';
import { runLives } from './lib/safe-defaults/run.ts';
import type { Trial } from './lib/safe-defaults/trial.ts';
import { chosenSeeds } from './lib/seeds.ts';

const CLAIMS: Readonly<Record<(typeof FIGURES)[number], string>> = {
  lost: 'the containers see the files and variables that they see under plain Compose',
  changedBackups: 'each restore brings back what was there at its backup',
  exposed: 'nothing is more open than under plain Compose',
  stuckDown: 'after each step, the project serves again by itself',
  failed: 'each command does its work, and asks for no needless consent',
};

const tally = (names: readonly string[]): Record<string, number> =>
  Object.fromEntries(Array.from(Map.groupBy(names, String), ([name, alike]) => [name, alike.length]));

export const proof: Proof = {
  name: 'safe-defaults',
  promise: 'With default settings, Idunn loses nothing and exposes nothing that plain Compose would not.',
  skip: NO_COMPOSE_HOST,
  async run({ quick, note }) {
    await enterComposeHost();
    const trials: Trial[] = [];
    for await (const trial of runLives(chosenSeeds(quick ? '1-18' : '1-200'), note)) {
      const { life, happened, findings, idunn } = trial;
      note(
        `seed ${life.seed}: ${happened.length} steps, ${idunn.questions.length} questions, ${findings.length} faults`,
      );
      if (findings.length > 0) note(trial.report());
      trials.push(trial);
    }

    const found = tally(trials.flatMap(({ findings }) => findings.map(({ figure }) => figure)));
    return {
      figures: {
        lives: trials.length,
        ...Object.fromEntries(FIGURES.map((figure) => [figure, found[figure] ?? 0])),
        steps: tally(trials.flatMap(({ happened }) => happened.map(({ kind }) => kind))),
        questions: tally(trials.flatMap(({ idunn }) => idunn.questions.map((one) => kindOfConsent(one) ?? one))),
        faultySeeds: trials.flatMap(({ life, findings }) => (findings.length > 0 ? String(life.seed) : [])),
      },
      claims: [
        claim('at least one life ran', trials.length > 0),
        ...FIGURES.map((figure) => claim(CLAIMS[figure], found[figure] === undefined)),
      ],
    };
  },
};
