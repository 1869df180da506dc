import type { Scope } from '../tests/e2e/lib/fleet.ts';
import { bootGuest, NO_GUEST } from './lib/guest/guest.ts';
import { STEPS } from './lib/guest/steps.ts';
import { type Claim, claim, type Proof, type ProofRun } from './lib/proof.ts';
import { withScope } from './lib/stage.ts';

export const proof: Proof = {
  name: 'apparmor',
  promise: 'The tutorial’s path works where AppArmor denies bubblewrap’s children every capability, as on Ubuntu.',
  skip: NO_GUEST,
  run: (options) => withScope((scope) => apparmor(scope, options)),
};

async function apparmor(scope: Scope, { note }: ProofRun): ReturnType<Proof['run']> {
  const guest = await bootGuest(scope);
  await guest('mkdir /home/notes');
  const claims: Claim[] = [];
  for (const { says, script, expected } of STEPS) {
    const { code, output } = await guest(`cd /home/notes\n${script}`);
    const missing = expected.filter((pattern) => !pattern.test(output));
    const holds = code === 0 && missing.length === 0;
    note(holds ? says : `BROKEN ${says}\n${output}\nexit code ${code}; not printed: ${missing.join(' ')}`);
    claims.push(claim(says, holds));
  }
  const { output: denials } = await guest(`dmesg | grep --only-matching '"DENIED".*'`);
  if (claims.some(({ holds }) => !holds)) note(`AppArmor’s log:\n${denials}`);
  return { figures: { steps: claims.length }, claims };
}
