import { type Answer, answered } from '@idunn/client';
import { type AnyProposal, bindingText, type Doubt, type Facts } from '@idunn/init';
import { hasApt, installPackages, runSystemProgram } from '@idunn/install/system';
import type { Environment } from '../edge/environment.ts';
import { agrees } from '../render/confirm.ts';

/** The packages of Debian and Ubuntu for a missing program. */
const PACKAGES: Readonly<Record<string, string>> = { python3: 'python3', node: 'nodejs', npm: 'npm' };

/** Debian's Python lacks these modules without a further package. */
const PYTHON_MODULES = [
  { runs: 'pip', imports: 'pip', debian: 'python3-pip' },
  { runs: 'venv', imports: 'ensurepip', debian: 'python3-venv' },
];

async function missingPackages(proposal: AnyProposal, facts: Facts): Promise<readonly string[]> {
  const { missing } = bindingText(proposal, facts, { stateRoot: '', port: 0 });
  const packages = missing.flatMap((name) => PACKAGES[name] ?? []);
  for (const { runs, imports, debian } of PYTHON_MODULES) {
    if (!proposal.steps.some(({ argv }) => argv.join(' ').startsWith(`python3 -m ${runs} `))) continue;
    const { code } = await runSystemProgram([facts.programs['python3'] ?? 'python3', '-c', `import ${imports}`]);
    if (code !== 0) packages.push(debian);
  }
  return packages;
}

/** Installs the program's language with apt, if the user agrees. Otherwise answers what remains to be done. */
export async function provideLanguage(
  environment: Environment,
  proposal: AnyProposal,
  facts: Facts,
  { install, print, json }: { readonly install?: boolean; readonly print?: boolean; readonly json?: boolean },
): Promise<Answer<'installed' | readonly Doubt[]>> {
  const packages = (await hasApt()) ? await missingPackages(proposal, facts) : [];
  if (packages.length === 0) return answered([]);
  const what = `${proposal.target} needs ${packages.join(' and ')}`;
  const mayAsk = environment.caller !== undefined && !json;
  const isWanted = async (): Promise<boolean> =>
    install ?? (mayAsk && agrees(environment, `${what}. Install with apt-get on the server?`));
  if (!environment.root || print || !(await isWanted())) {
    const again = environment.root ? 'Repeat init with --install --overwrite, or run' : 'Run';
    return answered([{ what, remedy: `${again} as root: apt-get install ${packages.join(' ')}` }]);
  }
  if (!json) environment.err.write(`Installing ${packages.join(', ')}…\n`);
  const installed = await installPackages(packages);
  return installed.ok ? answered('installed') : installed;
}
