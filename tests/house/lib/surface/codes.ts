import { INCIDENT_CODES } from '@idunn/authority';
import { catalogue } from '@idunn/kernel';
import { outcomeName } from '@idunn/schemas';
import { imported } from './files.ts';
import type { Entries } from './tree.ts';

/** What scripts match: each error and each outcome with the command's exit code, and each kind of incident. */
export async function codeEntries(): Promise<Entries> {
  const exits = await imported<Readonly<Record<string, number>>>('cli/src/exit.ts', 'EXIT');
  const ofRefusal = await imported<(refusal: { code: string }) => number>('cli/src/exit.ts', 'exitOfRefusal');
  const ofOutcome = await imported<(outcome: string) => number>('cli/src/exit.ts', 'exitOfOutcome');
  const dismissed = await imported<number>('host/src/system/port.ts', 'DISMISSED');
  return Object.fromEntries([
    ...Object.entries(catalogue).map(([code, { retry }]) => [
      `error ${code}`,
      { exit: `${ofRefusal({ code })}`, retry },
    ]),
    ...INCIDENT_CODES.map((code) => [`incident ${code}`, 'incident']),
    ...outcomeName.options.map((outcome) => [`outcome ${outcome}`, { exit: `${ofOutcome(outcome)}` }]),
    ...Object.entries({ ...exits, dismissed }).map(([name, code]) => [`exit ${name}`, `${code}`]),
  ]) as Entries;
}
