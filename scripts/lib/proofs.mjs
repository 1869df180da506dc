import { runProgram } from './run-program.mjs';

/** What runs one proof: a process for each, since a proof measures its own. */
export const PROOF_RUNNER = ['node', '--conditions=source', 'proofs/run.ts'];

/** The names of all proofs, the newest and the dearest promises first. */
export async function proofNames() {
  const { ok, stdout, output } = await runProgram([...PROOF_RUNNER, '--list']);
  if (!ok) throw new Error(`The proofs could not be listed:\n${output}`);
  return stdout.split('\n').filter((line) => line !== '');
}

/** The reason in the last line of a proof that this machine cannot run. */
export const whySkipped = (stdout) => /^\{"proof":.*"skipped":"(.*)"\}$/m.exec(stdout)?.[1];
