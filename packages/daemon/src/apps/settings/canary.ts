// Turns canary rollouts on and off, with a policy that Idunn writes for the one service.
import { join } from 'node:path';
import type { ChangeSettingsRequest, ServiceSettings } from '@idunn/client';
import { duration } from '@idunn/client/words';
import { type Binding, canaryPolicyOf, parsePolicy } from '@idunn/config';
import { quoted } from '@idunn/config/toml';
import { type Outcome, refusal, refused } from '@idunn/kernel';
import { readPolicyText, writePolicyText } from '@idunn/release';

type Canary = NonNullable<ChangeSettingsRequest['canary']>;

export const canarySettingOf = ({ target, policy }: Binding): ServiceSettings['canary'] =>
  policy === undefined ? 'off' : policy === canaryPolicyOf(target) ? 'on' : 'policy';

function withDefaults({ shares = [10, 50], windowMs = 300_000, by = 'client', minRequests = 200 }: Canary) {
  return { shares, windowMs, by, minRequests };
}

const headingOf = (target: string): string => `# idunn rollout enable ${target} wrote this file, and replaces it.`;

const policyText = (target: string, { shares, windowMs, by, minRequests }: ReturnType<typeof withDefaults>): string =>
  `${headingOf(target)}
schema = "idunn.policy/v1"

[rollout]
by = ${quoted(by)}
min_requests = ${minRequests}
stages = [${shares.map((share) => `{ share = ${share}, window_ms = ${windowMs} }`).join(', ')}]

[rollout.pass]
success_drop = 0.01
client_errors_rise = 0.05
p95_ratio = 2
`;

export function canaryNotes(target: string, canary: Canary | null): string[] {
  if (canary === null) return [`Each new version of ${target} gets all visitors at once.`];
  const { shares, windowMs, by, minRequests } = withDefaults(canary);
  const stages = shares.map((share) => `${share} %`).join(', then ');
  const whole = by === 'request' ? 'requests' : 'visitors';
  const clients = by === 'request' ? '' : ' from 20 visitors';
  return [
    `Each new version of ${target} first gets ${stages} of the ${whole}, for ${duration(windowMs)} each.`,
    'Idunn aborts it if it fails more often than the old version, or is twice as slow.',
    `A stage needs ${minRequests} requests${clients} for each version. With fewer, it waits for idunn rollout advance.`,
    'A deployment for which the old version must stop first is refused.',
  ];
}

/**
 * Writes the policy, and then runs `save`, which names it in the binding or takes it out. So the binding never names a
 * missing file. Unless the change is saved, the file is put back as it was.
 */
export async function withCanaryPolicy<T>(
  fleetDirectory: string,
  { target, policy }: Binding,
  { canary, dryRun }: ChangeSettingsRequest,
  save: () => Promise<Outcome<T>>,
): Promise<Outcome<T>> {
  if (canary === undefined) return save();
  const name = canaryPolicyOf(target);
  const file = join(fleetDirectory, 'policies', `${name}.toml`);
  const [before, text] = [await readPolicyText(file), canary && policyText(target, withDefaults(canary))];
  if ((policy ?? name) !== name || before?.startsWith(headingOf(target)) === false) {
    const remedy = `Change [rollout] in policies/${policy ?? name}.toml of the fleet’s directory.`;
    return refused(refusal('request-invalid', `Idunn did not write the policy ${policy ?? name}.`, { remedy }));
  }
  const parsed = text === null ? null : parsePolicy(text, file);
  if (parsed?.ok === false) return parsed;
  // A running rollout follows its policy, so a dry run must not change one that is in use.
  if (text !== null && !(dryRun && before !== null)) await writePolicyText(file, text);
  const saved = await save();
  await writePolicyText(file, saved.ok && dryRun !== true ? text : before);
  return saved;
}
