// The calls by which the page takes a service that it has added to its first live version.
import { z } from 'zod';
import { reasonShape } from './command.ts';
import { projectGrant } from './project-survey.ts';
import { tryEvent } from './try.ts';
import { literalVariable } from './variables.ts';

/** An empty text leaves the choice to Idunn. */
const correctable = z.strictObject({
  health: z.exactOptional(z.string().regex(/^(?:\/[!-~]{0,1023})?$/, 'a path that begins with a slash')),
  /** Of an image. */
  containerPort: z.exactOptional(z.string().regex(/^(?:[1-9]\d{0,4})?$/, 'the number of a port')),
  /** Of a Compose project. */
  website: z.exactOptional(z.string().regex(/^[\w.-]{1,128}(?::\d{1,5})?$/, 'a container, such as web or web:3000')),
});

export const firstDeployment = z.object({
  schema: z.literal('idunn.first-deployment/v1'),
  target: z.string(),
  stage: z.enum(['waiting', 'deploying', 'failed', 'deployed']),
  /** The running deployment, or else the last. */
  transaction: z.string().nullable(),
  /** While it is deployed: why its last health check failed. */
  notReady: z.exactOptional(z.string()),
  /** `needed`: it has guesses that a trial must confirm. `useful`: a trial may find why its start failed. */
  trial: z.enum(['needed', 'useful']).nullable(),
  /** The settings that a correction can change, with their present values. */
  settings: correctable,
  /** The variables without a value that the app's error or its compose file names. */
  asked: z.array(z.string()),
  unusedVariables: z.array(z.string()),
  neededGrants: z.array(projectGrant),
  /** The grants that would publish the ports which `compose.other_ports` leaves closed. */
  closedPorts: z.exactOptional(z.array(projectGrant)),
  /** Of a Compose project: the commit that needs these grants. */
  commit: z.string().nullable(),
});
export type FirstDeploymentAnswer = z.infer<typeof firstDeployment>;

export const correctFirstRequest = z.strictObject({
  ...reasonShape,
  settings: z.exactOptional(correctable),
  variables: z.exactOptional(z.array(literalVariable).max(256)),
  /** The `id` of the trial whose corrections to apply. */
  trial: z.exactOptional(z.string().max(128)),
});
export type CorrectFirstRequest = z.infer<typeof correctFirstRequest>;

export const tryFirstRequest = z.strictObject(reasonShape);

const firstTrial = z.object({
  schema: z.literal('idunn.first-trial/v1'),
  /** `null` if this machine can run no trial. */
  id: z.string().nullable(),
  /** The guesses are confirmed, and nothing needs a correction. */
  works: z.boolean(),
  corrections: z.array(z.object({ what: z.string(), change: z.string() })),
  /** What no correction has mended. */
  findings: z.array(z.object({ what: z.string(), remedy: z.string(), output: z.string() })),
  asked: z.array(z.string()),
  /** The corrected recipe, if the repository has the recipe and so needs a commit. */
  recipe: z.object({ path: z.string(), text: z.string() }).nullable(),
});
export type FirstTrial = z.infer<typeof firstTrial>;

const [progress, , problem] = tryEvent.options;
export const firstTrialEvent = z.discriminatedUnion('schema', [progress, firstTrial, problem]);
export type FirstTrialEvent = z.infer<typeof firstTrialEvent>;
