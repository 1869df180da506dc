import { placeOfState, storeNamedBy } from '../guess/state.ts';
import { declaredFact, type Store, suspicion, type Variable } from '../model.ts';
import type { Known } from './known.ts';
import type { Reasoned } from './port.ts';

/** The SQLite files whose path the program reads from a variable that neither the image nor the compose file sets. */
export function databasesOf({
  found,
  image,
  settings,
  readVariables,
  stores: usual,
}: Known): Reasoned<{ readonly stores: readonly Store[]; readonly variables: readonly Variable[] }> {
  // A declared volume holds the database, and the program finds it there without a variable from source text.
  const hasVolume = image.volumes.length + found.declared.volumes.length > 0;
  const read = (hasVolume ? [] : readVariables).flatMap((variable) => {
    const { name, purpose, where } = variable;
    const value = purpose === 'state-path' || purpose === 'state-url' ? placeOfState(variable, usual) : null;
    const isKnown = settings.variables.some((one) => one.name === name);
    return value === null || isKnown ? [] : [{ name, value, why: `read in ${where}` }];
  });
  const isSet = ({ name }: Variable): boolean =>
    image.environment.has(name) || found.declared.variables.some((one) => one.name === name && one.value !== null);
  const databases = usual.flatMap((store) => {
    const variables = [...settings.variables, ...read].filter((one) => storeNamedBy(one) === store.id);
    return store.kind === 'sqlite' && variables.length > 0 && !variables.some(isSet) ? [{ store, variables }] : [];
  });
  return {
    value: { stores: databases.map(({ store }) => store), variables: databases.flatMap(({ variables }) => variables) },
    guesses: databases.map(({ store, variables }) =>
      (store.guess === undefined ? declaredFact : suspicion)(
        `its SQLite file ${store.path} is kept`,
        `it takes the file's place from ${variables.map(({ name }) => name).join(' and ')}`,
      ),
    ),
    doubts: [],
  };
}
