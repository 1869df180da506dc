// What all servers share when they run from their official images, in a Compose project.

/** The name of both the user and the database. */
export const APP = 'app';

export interface ImageSettings {
  readonly command?: readonly string[];
  readonly environment: Readonly<Record<string, string>>;
  /** The health check. It uses TCP, because a server opens its port only after it has created its database. */
  readonly check: string;
  /** Set if the image's volume is this folder of its data path. */
  readonly dataFolder?: string;
}

/**
 * The start of each script that runs a client. Its function `setting` prints the first of the given variables that is
 * set, directly or by its `_FILE`. The script runs in the container, so no login leaves it.
 */
export const CLIENT_PRELUDE = `setting() {
  for name; do
    eval "value=\\$$name file=\\$\${name}_FILE"
    if [ -n "$value" ]; then printf %s "$value"; return; fi
    if [ -n "$file" ]; then cat "$file"; return; fi
  done
}
mode=$1
shift`;
