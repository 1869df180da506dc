// The calls about a service's links to other services, and about the networks that projects share.
import { z } from 'zod';
import { reasonShape } from './command.ts';
import { routeChange } from './domains.ts';

const word = z.string().min(1).max(256);
const words = z.array(word).max(64);

export const changeLinksRequest = z.strictObject({
  ...reasonShape,
  /** A link without a port only orders the starts. `name` is the host name to call, and defaults to the service's. */
  add: z
    .array(z.strictObject({ service: word, name: word.optional(), port: z.int().min(1).max(65_535).optional() }))
    .max(64)
    .optional(),
  /** The names of the links to remove. */
  remove: words.optional(),
  /** Networks of the compose file. Every project on the machine that names one gets the grant. */
  share: words.optional(),
  /** The commit whose compose file names the networks. Defaults to the live one. */
  ref: word.optional(),
  /** With `false`, this service's change is only saved. The other projects of a network are deployed in any case. */
  deploys: z.boolean().optional(),
});
export type ChangeLinksRequest = z.infer<typeof changeLinksRequest>;

export const linkChange = z.object({
  schema: z.literal('idunn.link-change/v1'),
  target: z.string(),
  /** What has changed, and what follows from it, in sentences. */
  notes: z.array(z.string()),
  /** The projects of a shared network that this one may need. Idunn cannot tell, and has added no link. */
  undecided: z.array(z.string()),
  /** The deployments of live commits that apply the change, the other projects' first. */
  deployments: z.array(routeChange.shape.deployment.unwrap().extend({ target: z.string() })),
});
export type LinkChange = z.infer<typeof linkChange>;

export const linkList = z.object({
  schema: z.literal('idunn.links/v1'),
  target: z.string(),
  /** The binding's links. `networks` are those that it shares with the service. */
  links: z.array(
    z.object({ name: z.string(), service: z.string(), port: z.int().nullable(), networks: z.array(z.string()) }),
  ),
  /** The services that link to this one. */
  linkedBy: z.array(z.string()),
  /** The networks that the project shares, or that other projects name too. */
  networks: z.array(z.object({ name: z.string(), isShared: z.boolean(), projects: z.array(z.string()) })),
});
export type LinkList = z.infer<typeof linkList>;
