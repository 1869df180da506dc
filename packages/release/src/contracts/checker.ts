import { posix } from 'node:path';
import type { Checkers } from '@idunn/config';
import { type Outcome, ok, type Refusal } from '@idunn/kernel';
import type { ContractPort, ContractVerdict } from '../ports/contract-port.ts';
import { orDiskRefusal } from '../service/work.ts';
import type { Workbench } from './workbench.ts';

/** How much of a checker's output a refusal includes. The output is limited because the transaction stores it. */
const OUTPUT_LIMIT = { lines: 30, characters: 300 };

const unknown = (because: string, words: readonly string[] = []): Outcome<ContractVerdict> =>
  ok({ verdict: 'unknown', because, words });

/**
 * Compares two contract documents with the checker for their kind. `checkers` is called for each comparison, so an edit
 * of `file` needs no new plan.
 */
export const createContractChecker = (
  checkers: () => Checkers,
  workbench: Workbench,
  file = 'fleet.toml',
): ContractPort => ({
  async check({ target, old, next }, signal) {
    const all = checkers();
    const checker = Object.hasOwn(all, old.kind) ? all[old.kind] : undefined;
    if (checker === undefined) return unknown(`${file} has no [checker.${old.kind}]`);
    const judged = await orDiskRefusal<ContractVerdict>('Copying it', () =>
      workbench(target, async (bench) => {
        for (const [side, document] of Object.entries({ old, new: next })) {
          for (const [path, sealed] of document.files) {
            if (await bench.place(document, sealed, `both/${side}/${path}`)) continue;
            return unknown(`${path} of the ${side} release is missing, or is not what was sealed`);
          }
        }

        const places = { old: posix.join('both/old', old.name), new: posix.join('both/new', next.name), both: 'both' };
        const tool = {
          id: `checker.${old.kind}`,
          argv: checker.argv.map((word) => word.replaceAll(/\{(old|new|both)\}/g, (_, slot: 'old') => places[slot])),
          timeoutMs: checker.timeout_ms,
          limits: { memoryBytes: checker.memory_bytes ?? null, processes: null, cpuMillis: null },
          mounts: checker.mounts,
        };

        const words: string[] = [];
        const ran = await bench.run(tool, signal, (line) => {
          if (line.trim() !== '') words.push(line.slice(0, OUTPUT_LIMIT.characters));
          if (words.length > OUTPUT_LIMIT.lines) words.shift();
        });
        if (ran.ok) return ok({ verdict: 'compatible', because: '', words });
        if (ran.refusal.code === 'work-aborted') return ran;
        if (exitCode(ran.refusal) === checker.breaking) return ok({ verdict: 'breaking', because: '', words });
        return unknown(clauseOf(ran.refusal), words);
      }),
    );
    // A full disk also yields `unknown`. The resulting refusal names the pair of documents, so the operator can still
    // proceed.
    return judged.ok || judged.refusal.code === 'work-aborted' ? judged : unknown(clauseOf(judged.refusal));
  },
});

const clauseOf = ({ reason }: Refusal): string => reason.replace(/^Step |\.$/g, '');

/**
 * The checker's exit code, or `null` unless it ran to completion. A sandbox that fails to start also exits with 1,
 * which must not count as the checker's verdict.
 */
const exitCode = ({ code, detail }: Refusal): unknown =>
  code === 'step-failed' && typeof detail === 'object' && detail !== null && 'exit' in detail ? detail['exit'] : null;
