import { type BuildStep, declaredFact, type Guess } from '../model.ts';

/** The cache of the "install" step, if that step is known to read nothing else of the source, and the reason. */
export interface InstallCache {
  readonly cache: NonNullable<BuildStep['cache']> | null;
  readonly guess: Guess;
}

export const cached = (inputs: readonly string[], output: string, because: string): InstallCache => ({
  cache: { inputs, outputs: [output] },
  guess: declaredFact(`${output}/ is reused until the packages change`, because),
});

export const uncached = (because: string): InstallCache => ({
  cache: null,
  guess: declaredFact('the packages are installed anew in every build', because),
});
