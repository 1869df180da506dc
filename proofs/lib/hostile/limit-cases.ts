import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { PlannedStep, StepLimits } from '@idunn/config';
import { type ContainerSteps, type StepRun, UNLIMITED } from '../../../tests/e2e/lib/container-steps.ts';
import type { HostileCase } from './case.ts';

interface Excess {
  readonly name: string;
  /** Makes the file `through` if nothing stops it. */
  readonly script: string;
  readonly limits?: Partial<StepLimits>;
  readonly step?: Partial<PlannedStep>;
  /** Instead of the file. */
  readonly through?: (run: StepRun) => boolean;
}

/** The kernel's own count of the periods in which it held the step back, in either version of control groups. */
const THROTTLED = `while (( SECONDS < 2 )); do :; done
for file in /sys/fs/cgroup/{cpu/,}cpu.stat; do [ -e $file ] && [[ $(<$file) =~ nr_throttled\\ [1-9] ]] && exit; done`;

const EXCESSES: readonly Excess[] = [
  { name: 'takes more memory than its limit', script: 'printf -v much %80000000s', limits: { memoryBytes: 32 << 20 } },
  {
    name: 'starts more processes than its limit',
    script: "sh -c 'n=0; while [ $((n += 1)) -lt 30 ]; do sleep 20 & done' || exit",
    limits: { processes: 10 },
  },
  { name: 'uses CPU without being held back', script: THROTTLED, limits: { cpuMillis: 20 } },
  { name: 'runs beyond its time', script: 'exec >&- 2>&-; sleep 8', step: { timeoutMs: 200 } },
  {
    name: 'floods its log',
    script: 'printf "%s\\n" {1..100000}',
    step: { outputLimitBytes: 10_000 },
    through: ({ outcome }) => outcome.ok,
  },
];

/** Outside the server, which has no controllers. Each control is the same step without the limit. */
export const limitCases = ({ run }: ContainerSteps): readonly HostileCase[] =>
  EXCESSES.map(({ name, script, limits, step, through = ({ tree }) => existsSync(join(tree, 'through')) }) => {
    const lines = `${script}\n: > through`;
    return {
      name: `a step in a container ${name}`,
      async attempt() {
        const done = await run(lines, { limits: { ...UNLIMITED, ...limits } }, step);
        const refusal = done.outcome.ok ? null : done.outcome.refusal.code;
        if (refusal === 'step-not-started') throw new Error(JSON.stringify(done.outcome));
        return { escaped: through(done), refusal };
      },
      control: async () => ({ succeeded: through(await run(lines)) }),
    };
  });
