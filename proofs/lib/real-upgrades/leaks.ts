// Looks for the users' cookies and tokens in what Idunn has written or said.
import { spawnSync } from 'node:child_process';

/** A shorter value of a cookie is a preference, such as a language. */
const SHORTEST_CREDENTIAL = 16;

export const secretOnes = (values: Iterable<string>): string[] =>
  [...values].filter((value) => value.length >= SHORTEST_CREDENTIAL);

/** The files below `directory` that hold one of the values, binary ones too. */
export function filesWith(values: readonly string[], directory: string): string[] {
  if (values.length === 0) return [];
  const options = ['--recursive', '--files-with-matches', '--fixed-strings', '--devices=skip', '--no-messages'];
  const { stdout, error } = spawnSync('grep', [...options, '--file=-', directory], {
    input: values.join('\n'),
    encoding: 'utf8',
    env: { ...process.env, LC_ALL: 'C' },
  });
  if (error) throw error;
  return stdout.split('\n').filter((line) => line !== '');
}
