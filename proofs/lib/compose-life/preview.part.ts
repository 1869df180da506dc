// A branch that asks for everything gets a preview that serves, and reaches nothing.
import { docker } from '../../../tests/e2e/lib/compose-host.ts';
import { type PreviewedProject, previewedProject } from '../../../tests/e2e/lib/compose-preview.ts';
import { type Claim, claim, type ProofRun } from '../proof.ts';
import type { Part } from './part.ts';
import { PRODUCTION, type Probes, setUpProbes } from './preview-probes.ts';

export const part: Part = {
  images: ['busybox'],
  async run(scope, run) {
    const shop = await previewedProject(scope, PRODUCTION);
    const before = await shop.containers();
    const probes = await setUpProbes(scope, shop);
    await shop.allow('');
    const refusals = await refusedCommits(shop, probes, run);
    await shop.push('greedy', probes.files);
    const output = await shop.must('preview', 'up');
    const served = await shop.visit('greedy');
    const { web, side } = await (await shop.service('greedy')).containers();
    const reached = await probes.reachedFrom(web?.id ?? '', side?.id ?? '');
    const labels = ['label=idunn.build', `label=com.docker.compose.project=idunn_${shop.fleet.id}_shop`];
    const forged = await docker('images', '--all', '--quiet', ...labels.map((label) => `--filter=${label}`));
    const control = await underPlainCompose(shop, probes);
    run.note(`the preview reached [${reached.join()}], and plain Compose [${control.join()}]`);
    await shop.must('preview', 'down');
    const left = await Promise.all(
      [['ps', '--all'], ['images'], ['network', 'ls'], ['volume', 'ls']].map((words) => docker(...words)),
    );
    const layers = await docker('images', '--all', '--quiet', '--filter', 'label=idunn.build');
    const [after, page] = [await shop.containers(), await (await fetch(await shop.url())).text()];
    const isUnchanged = page === 'main' && before['web']?.id === after['web']?.id;
    return {
      figures: { probes: probes.count, reached: reached.length, reachedByControl: control.length },
      claims: [
        claim('the preview serves', served === '200 greedy'),
        ...refusals,
        claim('a branch that asks for everything reaches nothing', reached.length === 0),
        claim('under plain Compose, every probe succeeds', control.length === probes.count),
        claim('no step of its build has production’s labels', forged === ''),
        claim('it says what it left out', /runs without .*privileged/.test(output)),
        claim('a removal leaves nothing in the engine', !left.join().includes('shop-greedy') && layers === ''),
        claim('production is unchanged', isUnchanged),
      ],
    };
  },
};

async function refusedCommits(shop: PreviewedProject, { refused }: Probes, run: ProofRun): Promise<readonly Claim[]> {
  const claims: Claim[] = [];
  for (const [what, [files, words]] of Object.entries(refused)) {
    await shop.push('greedy', files);
    const { code, out, err } = await shop.idunn('preview', 'up');
    if (!words.test(out + err)) run.note(out + err);
    claims.push(claim(`it refuses ${what}`, code !== 0 && words.test(out + err)));
  }
  return claims;
}

async function underPlainCompose({ repository }: PreviewedProject, probes: Probes): Promise<readonly string[]> {
  const compose = (...words: string[]) =>
    docker('compose', '--project-directory', repository, '-p', 'control', ...words);
  try {
    await compose('up', '--detach', '--build');
    return await probes.reachedFrom('control-web-1', 'control-side-1');
  } finally {
    await compose('down', '--timeout', '0');
  }
}
