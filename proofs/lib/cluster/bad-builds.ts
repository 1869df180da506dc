import { sampleImage } from '../../../tests/cluster/lib/deployment.ts';
import { type ClusterFleet, clusterFleet } from '../../../tests/cluster/lib/fleet.ts';
import { HOST } from '../../../tests/cluster/lib/layout.ts';
import { addSample, type SampleService, wholeImageRecipe } from '../../../tests/cluster/lib/sample.ts';
import type { Scope } from '../../../tests/e2e/lib/fleet.ts';
import { claim, type ProofRun } from '../proof.ts';
import { sendRequests } from './requests.ts';
import { type ClusterFindings, selectedBy, straysOf, together } from './stage.ts';

interface BadBuild {
  /** Also the name of the build. */
  readonly target: string;
  /** What the refusal must pass on. */
  readonly reason: RegExp;
  readonly spoil?: (service: SampleService, fleet: ClusterFleet) => Promise<unknown>;
}

const BAD_BUILDS: readonly BadBuild[] = [
  { target: 'crashes', reason: /crashes cannot start/ },
  { target: 'sick', reason: /\b503\b/ },
  {
    target: 'unpullable',
    reason: /pull(?:ing)? (?:and unpack )?image/i,
    // An image without artifacts is used as it is. The daemon finds a registry on its loopback, and a node does not.
    async spoil({ recipeFile, target }, fleet) {
      const image = (await sampleImage('unpullable')).replace(HOST, '127.0.0.1');
      await fleet.commit({ [recipeFile]: wholeImageRecipe(image, target) });
    },
  },
  {
    target: 'huge',
    reason: /Insufficient memory/,
    spoil: (service) => service.bind((text) => `${text}\n[limits]\nmemory_bytes = ${2 ** 40}\n`),
  },
];

/** Each bad build has a target of its own, so that their deadlines pass side by side. */
export async function deployBadBuilds(scope: Scope, { note }: ProofRun): Promise<ClusterFindings> {
  const fleet = await clusterFleet(scope);
  const cases: (BadBuild & { service: SampleService })[] = [];
  for (const bad of BAD_BUILDS) cases.push({ ...bad, service: await addSample(fleet, { target: bad.target }) });
  await fleet.daemon();
  await together(cases.map(({ service }) => service.deploy('one')));
  for (const { target, service, spoil } of cases) {
    await service.commit(target);
    await spoil?.(service, fleet);
  }
  const results = await together(
    cases.map(async ({ target, service, reason }) => {
      const [before, requests] = [
        await selectedBy(fleet, target),
        sendRequests(scope, await service.serves('one'), 10),
      ];
      const { code, out, err } = await fleet.idunn('up', target);
      const isRefused = code !== 0 && reason.test(out + err);
      note(`${target}: exit ${code}${isRefused ? '' : `\n${out}${err}`}`);
      return { target, isRefused, isKept: before === (await selectedBy(fleet, target)), requests };
    }),
  );
  const strays = await straysOf(fleet);
  const answers = await Promise.all(results.map(({ requests }) => requests.stop()));
  const notByIncumbent = answers.flat().filter(({ build }) => build !== 'one').length;
  await fleet.end();
  return {
    figures: {
      badBuilds: { tried: results.length, requests: answers.flat().length, notByIncumbent, strays: strays.length },
    },
    claims: [
      ...results.map(({ target, isRefused, isKept }) =>
        claim(`${target} was refused with its reason`, isRefused && isKept),
      ),
      claim(
        'the incumbents answered every request',
        notByIncumbent === 0 && answers.every(({ length }) => length > 20),
      ),
      claim('no bad build left a set, Secret or pod', strays.length === 0),
    ],
  };
}
