import { anyOf } from '../facts.ts';

/** These describe an image's platform and where its tools are. They hold neither in a build nor in a service. */
const OF_THE_IMAGE = anyOf(
  /^(?:PATH|HOME|USER|PORT|LANG|CC|VIRTUAL_ENV|JAVA_HOME|GO(?:PATH|ROOT|OS|ARCH|ARM|PROXY|TOOLCHAIN))$/,
  /^(?:(?:TARGET|BUILD)(?:PLATFORM|OS|ARCH|VARIANT)|LD_PRELOAD|LD_LIBRARY|PYTHON|(?:DEBIAN|LC|UV|PIP|POETRY)_)/,
);
/** These may change what a build makes. */
const FOR_THE_BUILD = anyOf(
  /^(?:FLY|GOFLAGS|NODE_(?:ENV|PATH)|(?:NODE|RUBY)_(?:VERSION|MAJOR))$|CONTAINER|DOCKER|(?:^|_)P?[UG]ID$/,
  /^(?:BUNDLE|GEM|PNPM|YARN|NPM|npm|COREPACK|CGO)_/,
);

/** The recipe names Django's settings itself. */
export const holdsInBuild = (name: string): boolean => !OF_THE_IMAGE.test(name) && name !== 'DJANGO_SETTINGS_MODULE';
export const holdsInService = (name: string): boolean => !OF_THE_IMAGE.test(name) && !FOR_THE_BUILD.test(name);
