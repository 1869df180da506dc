/** What the engine's messages say about `from`, a project that plain Compose runs and that a deployment takes over. */
export const takeOverWords = (from: string | undefined) => ({
  name: `old project ${from}`,
  /** Completes a sentence that begins with "Then". */
  startByHand:
    `run docker compose -p ${from} up -d --force-recreate ` +
    'in the old directory on the server, which docker compose ls --all shows',
});
