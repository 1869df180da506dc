// Types the commands of a page of the manual for a Compose project, and compares their output with the page's.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { blocksFor } from '../../../proofs/lib/manual/step.ts';
import { atTerminal, type Project } from './compose-project.ts';
import { type Block, blocksOf } from './page.ts';

export type Command = Extract<Block, { kind: 'command' }>;

const IDENTITY = ['-c', 'user.name=Reader', '-c', 'user.email=reader@example.org'];
/** What the reader types for a secret or a password. */
export const TYPED_SECRET = 'quince-jam-42';

/** Times, sizes and ids differ from run to run, and the widths of columns with them. */
export const general = (text: string): string =>
  text
    .replaceAll(/ y$|just now| ago|\b[\da-f]{7,}\b|\d[\d.:-]*(?: (?:m?s|min|(?:[KMG]i)?B|bytes)\b)?/gm, '')
    .replaceAll(/ +/g, ' ');

/** Types one command, and returns its output. There is no server, so `--domain` is left out. */
async function type(project: Project, { words: [program, ...words], code }: Command): Promise<string> {
  if (program === 'git') {
    return execFileSync('git', [...IDENTITY, ...words], { cwd: project.repository, encoding: 'utf8' });
  }
  if (program === 'curl') {
    const response = await fetch(
      await project.url(),
      words[0] === '-d' ? { method: 'POST', body: words[1] ?? '' } : {},
    );
    return response.text();
  }
  assert.equal(program, 'idunn');
  const domain = words.indexOf('--domain');
  const ran = await atTerminal(project, domain < 0 ? words : words.toSpliced(domain, 2), TYPED_SECRET);
  if (process.env['IDUNN_MANUAL'] !== undefined) console.error(`$ idunn ${words.join(' ')}\n${ran.output}`);
  assert.equal(ran.code, code, `idunn ${words.join(' ')}\n${ran.output}`);
  return ran.output;
}

/** Types the command, which must print each line that the page shows below it. `…` stands for any text. */
export async function followCommand(project: Project, command: Command): Promise<void> {
  const output = await type(project, command);
  for (const line of command.output.flatMap((one) => one.split('…'))) {
    assert.ok(general(output).includes(general(line)), `${line} is not in:\n${output}`);
  }
}

/** The commands of the block of a guide whose first command begins so. `fill` replaces texts of the page. */
export function commandsIn(
  guide: string,
  begins: string,
  fill: Readonly<Record<string, string>> = {},
): readonly Command[] {
  const [block, ...others] = blocksFor({ page: `docs/guides/${guide}.md`, begins });
  assert.ok(block !== undefined && others.length === 0, `${guide} has one block that begins with ${begins}`);
  const text = Object.entries(fill).reduce((all, [from, to]) => all.replaceAll(from, to), block.text);
  const withoutComments = text.replaceAll(/ {2,}# (?!exits with).*/g, '');
  return blocksOf(`\`\`\`console\n${withoutComments}\`\`\``).filter((one) => one.kind === 'command');
}

/** Types that block. */
export async function follow(project: Project, ...block: Parameters<typeof commandsIn>): Promise<void> {
  for (const command of commandsIn(...block)) await followCommand(project, command);
}
