import { anyOf } from '../facts.ts';

/** Variables for an image's platform and the paths of its tools. They are passed to neither build nor service. */
const OF_THE_IMAGE = anyOf(
  /^(?:PATH|HOME|USER|PORT|LANG|CC|VIRTUAL_ENV|JAVA_HOME|GO(?:PATH|ROOT|OS|ARCH|ARM|PROXY|TOOLCHAIN))$/,
  /^(?:(?:TARGET|BUILD)(?:PLATFORM|OS|ARCH|VARIANT)|LD_PRELOAD|LD_LIBRARY|PYTHON|(?:DEBIAN|LC|UV|PIP|POETRY)_)/,
);
/** Variables that may change a build's output. The build gets them, and the service does not. */
const FOR_THE_BUILD = anyOf(
  /^(?:FLY|GOFLAGS|NODE_(?:ENV|PATH)|(?:NODE|RUBY)_(?:VERSION|MAJOR))$|CONTAINER|DOCKER|(?:^|_)P?[UG]ID$/,
  /^(?:BUNDLE|GEM|PNPM|YARN|NPM|npm|COREPACK|CGO)_/,
);

/** Whether an image's variable is passed to the build. Django's settings module is not, as the recipe sets it. */
export const holdsInBuild = (name: string): boolean => !OF_THE_IMAGE.test(name) && name !== 'DJANGO_SETTINGS_MODULE';
export const holdsInService = (name: string): boolean => !OF_THE_IMAGE.test(name) && !FOR_THE_BUILD.test(name);
