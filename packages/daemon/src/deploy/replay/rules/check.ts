// The rule on a service's own checks. Whoever writes one wants it to count, so no setting weakens it.
import { type CheckResult, checksNotRun } from '@idunn/authority';
import { checksMs } from '@idunn/config';
import type { InspectionRule, RuleFinding } from './rule.ts';

export const check: InspectionRule = {
  name: 'check',
  setting: null,
  measures(plan) {
    const timeoutMs = checksMs(plan);
    return timeoutMs === 0 ? {} : { checks: { timeoutMs } };
  },
  judge({ target, checks: expected = [], candidate: { checks: results = [] } }) {
    const failed = results.filter(({ ending, exitCode }) => ending !== 'unseen' && exitCode !== 0);
    if (failed.length > 0) return { findings: failed.map((result) => failureOf(target, result)) };
    const passed = results.filter(({ exitCode }) => exitCode === 0).map(({ name }) => name);
    const findings = expected
      .filter((name) => !passed.includes(name))
      .flatMap((name) => {
        const why = results.find((result) => result.name === name)?.lastLines.join(' ');
        return checksNotRun([name], why ?? 'the agent of its machine is too old');
      })
      .map((text): RuleFinding => ({ severity: 'stop', text, remedy: 'Remove that cause, and deploy again.' }));
    const covered = `the check${passed.length > 1 ? 's' : ''} ${passed.join(', ')} passed`;
    return { findings, covered: passed.length === 0 ? undefined : covered };
  },
};

function failureOf(target: string, { name, ending, exitCode, lastLines }: CheckResult): RuleFinding {
  const how = ending === 'exited' ? `failed with exit code ${exitCode}` : HOW[ending];
  const longer =
    ending === 'late' ? ` For more time, raise timeout_ms under [rehearsal] in the binding of ${target}.` : '';
  return {
    severity: 'stop',
    text: `On a copy of the data, the check ${name} ${how}.`,
    lastLines,
    remedy: `Fix the app or the check, and deploy again.${longer}`,
    detail: { check: name },
  };
}

const HOW = { late: 'did not end in time', unstarted: 'could not be started', unseen: 'did not run' } as const;
