import type { Binding } from '@idunn/config';

/** The time of day at which a service takes newer images of its tags; `undefined` if it takes none. */
export const followingTimeOf = (binding: Binding | undefined): string | undefined =>
  binding?.preview_of === undefined ? binding?.compose?.follow_tags : undefined;
