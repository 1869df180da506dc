// Patterns that recognize deployment files, and classify the paths and commands in them.

export const DOCKERFILES = /(?:^|[/.])(?:docker|container)file(?:[.-](?!.*(?:ignore|md)$)[\w.-]+)?$/i;
export const COMPOSE_FILES = /(?:^|\/)(?:[\w.]+-)?compose(?:[./-][\w.-]+)?\.ya?ml$|^prod(?:uction)?\.ya?ml$/;
export const ENV_EXAMPLES = /(?:^|\/)(?:[\w-]*\.?env[.-](?:example|sample|template|dist)|\.?(?:example|sample)\.env)$/;
const PLATFORM_FILES = /^(?:app\.json|fly\.toml|render\.ya?ml|config\/deploy\.yml)$/;
export const SUPERVISOR_FILES = /(?:uwsgi|supervisor)[\w./-]*\.(?:ini|conf)$/;
export const PROXY_SETTINGS = /(?:^|\/)(?:Caddyfile[\w.-]*|(?:traefik|dynamic)[\w./-]*\.(?:ya?ml|toml))$/;
/** The app's own settings, as its image has them. */
export const IMAGE_SETTINGS = /^\.?docker\/.*(?:settings|config)[\w.-]*\.(?:json|ya?ml|toml)$/;
export const SETTINGS_FILE = /\.(?:ya?ml|json|toml|ini|conf)$/;
/** Where an image usually expects a volume, even if it declares none. */
export const USUAL_VOLUME = /(?<=^|[\s:]|:\/\/\/?)\/(?:data|config|storage|uploads|downloads|db)(?=$|[\s/])/g;
export const LOGS = /(?:^|\/)logs?$|^\/var\/log\//;
/** The downloads of a tool, which belong to the build. */
export const TOOL_CACHE =
  /(?:^|\/)(?:node_modules|\.?venv|\.cache|\.npm|\.m2|\.gradle|\.next|bundle|go\/pkg|__pycache__)(?:\/|$)/;

export const IMAGE_FILES = new RegExp(`${DOCKERFILES.source}|${COMPOSE_FILES.source}`, 'i');
export const DEPLOYMENT_FILES = new RegExp(
  `${IMAGE_FILES.source}|${ENV_EXAMPLES.source}|${PLATFORM_FILES.source}`,
  'i',
);

/** A word in the name of a file, a folder or a stage. */
const word = (words: string): RegExp => new RegExp(`(?:^|[./_-])(?:${words})(?:$|[./_-])`, 'i');
export const FOR_PRODUCTION = word('prod|production|release|deploy|final|runner|runtime|default');
export const FOR_DEVELOPMENT = word('dev|develop|development|devcontainer|local|debug|override');
/** Matches files for tests, CI, docs and the like. They do not say how the app runs, even in development. */
export const FOR_OTHERS = word(
  'tests?|testing|e2e|ci|cypress|playwright|lint|bench|benchmarks?|docs?|examples?|github|gitpod|dockerignore|j2|md',
);

/** A command that restarts the program when a source changes, or a server that is only for development. */
export const watches = (command: string): boolean =>
  /(?:(?:^|[\s:-])(?:dev|watch(?:files)?|reload|nodemon|runserver\w*|air|go run)|\bflask .*\brun)(?:$|[\s'])/.test(
    command.replaceAll(/--(?:no-|omit[= ]|without[= ])\S+/g, ''),
  );

/** A command that migrates a database, and neither resets it nor writes a new migration. */
export const migrates = (command: string): boolean =>
  /\bmigrate\b|\bdb:prepare\b|\b(?:alembic|db) upgrade\b|\bmigrations?:(?:run|up)\b/.test(command) &&
  !/\b(?:dev|reset|fresh|make|create|generate|rollback|undo|down|drop|test|check)\b/.test(
    command.replaceAll('/dev/', ''),
  );
