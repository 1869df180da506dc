/** The service whose copy a `Host` header under `.localhost` names, or `null` for any other host. */
export const serviceOfLookHost = (host: string): string | null =>
  /^(?:site-\d+\.)?([a-z0-9-]+)\.copy-[0-9a-f]+\.localhost(?::\d+)?$/.exec(host.toLowerCase())?.[1] ?? null;
