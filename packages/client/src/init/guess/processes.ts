import { isDeepStrictEqual } from 'node:util';
import { type Facts, textOf } from '../facts.ts';
import type { Doubt, Guess, Proposal, ProposedLaunch, ProposedProcess } from '../model.ts';
import { startedBy } from './follow.ts';
import { plainWords } from './plain-words.ts';
import { wordFrom } from './words.ts';

/** Process types that do not run all the time. */
const ON_DEMAND = /^(?:release|console|postdeploy|migrate|shell|test)$/;
const ENTRY = /^([\w-]+):[ \t]*(\S.*?)\s*$/gm;

/** The entries of a Procfile beside `web`, as further processes. */
export function guessProcesses(
  facts: Facts,
  launch: ProposedLaunch,
): Pick<Proposal, 'processes' | 'guesses' | 'doubts'> {
  const processes: ProposedProcess[] = [];
  const guesses: Guess[] = [];
  const doubts: Doubt[] = [];
  const entries = [...(textOf(facts, 'Procfile') ?? '').matchAll(ENTRY)];
  // Without `web`, one of the entries is the service itself.
  if (!entries.some(([, name]) => name === 'web')) return { processes, guesses, doubts };
  for (const [, name = '', command = ''] of entries) {
    if (name === 'web') continue;
    const because = `Procfile says "${name}: ${command}"`;
    const id = name
      .toLowerCase()
      .replaceAll('_', '-')
      .replace(/^main$/, 'main-process');
    const line = plainWords(command);
    const started = line === null ? null : startedBy(facts, line);
    const args = started?.args.map(wordFrom) ?? [];
    // The person chose this entry as the service.
    if (isDeepStrictEqual([started?.service, args], [launch.service, launch.args])) continue;
    const isWhole = launch.artifacts.some((one) => one.id === started?.service.artifact && one.path === '.');
    if (ON_DEMAND.test(name)) {
      doubts.push({ what: `${because}, which Idunn does not run`, remedy: 'Run it in the start script, or by hand.' });
    } else if (!facts.controlGroups) {
      const remedy = 'Run the daemon in a delegated control group (systemd: Delegate=yes), and add a [[process]].';
      doubts.push({ what: `${because}, and further processes need control groups`, remedy });
    } else if (started === null || !isWhole || started.variables.length > 0) {
      const remedy = 'Add a [[process]] to the recipe for it (docs/processes.md).';
      doubts.push({ what: `${because}, which cannot be followed to a program with the service's environment`, remedy });
    } else {
      processes.push({ id, program: started.service, args });
      guesses.push({ what: `the process ${id} runs beside the service`, because });
      doubts.push(...started.doubts);
    }
  }
  return { processes, guesses, doubts };
}
