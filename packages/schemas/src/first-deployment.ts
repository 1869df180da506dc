// The API calls with which the dashboard takes a newly added service to its first live version.
import { z } from 'zod';
import { reasonShape } from './command.ts';
import { projectGrant } from './project-survey.ts';
import { tryEvent } from './try.ts';
import { literalVariable } from './variables.ts';

/** The settings that a correction can change. An empty string leaves the choice to Idunn. */
const correctable = z.strictObject({
  health: z.exactOptional(z.string().regex(/^(?:\/[!-~]{0,1023})?$/, 'a path that begins with a slash')),
  /** The port in the container. Only for a service that runs an image. */
  containerPort: z.exactOptional(z.string().regex(/^(?:[1-9]\d{0,4})?$/, 'the number of a port')),
  /** The container that serves the website. Only for a Compose project. */
  website: z.exactOptional(z.string().regex(/^[\w.-]{1,128}(?::\d{1,5})?$/, 'a container, such as web or web:3000')),
});

export const firstDeployment = z.object({
  schema: z.literal('idunn.first-deployment/v1'),
  target: z.string(),
  stage: z.enum(['waiting', 'deploying', 'failed', 'deployed']),
  /** The running deployment, or else the last. */
  transaction: z.string().nullable(),
  /** Why the service's last health check failed. Set only during a deployment. */
  notReady: z.exactOptional(z.string()),
  /**
   * Whether to run a trial. `needed` means that the recipe has guesses that a trial must confirm. `useful` means that a
   * trial may find out why the service failed to start.
   */
  trial: z.enum(['needed', 'useful']).nullable(),
  /** The settings that a correction can change, with their present values. */
  settings: correctable,
  /** The variables that have no value, and that the app's error message or its compose file mentions. */
  asked: z.array(z.string()),
  unusedVariables: z.array(z.string()),
  neededGrants: z.array(projectGrant),
  /** The grants that would publish the ports which `compose.other_ports` leaves closed. */
  closedPorts: z.exactOptional(z.array(projectGrant)),
  /** For a Compose project, the commit that needs these grants. */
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
  /** The problems that no correction has fixed. */
  findings: z.array(z.object({ what: z.string(), remedy: z.string(), output: z.string() })),
  asked: z.array(z.string()),
  /** The corrected recipe, if the repository has the recipe and so needs a commit. */
  recipe: z.object({ path: z.string(), text: z.string() }).nullable(),
});
export type FirstTrial = z.infer<typeof firstTrial>;

const [progress, , problem] = tryEvent.options;
export const firstTrialEvent = z.discriminatedUnion('schema', [progress, firstTrial, problem]);
export type FirstTrialEvent = z.infer<typeof firstTrialEvent>;
