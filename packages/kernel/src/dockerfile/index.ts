export { contextPathsRead } from './context-paths.ts';
export { engineSocket } from './engine-socket.ts';
export { assignments, expand, expandWords, type Variables } from './expansion.ts';
export { type Ignoring, ignoring } from './ignore.ts';
export { type ImageName, imageName, isOfRegistries } from './image-name.ts';
export { DockerfileFault, type Heredoc, type Instruction, jsonWords } from './instructions.ts';
export { type BuildStage, type Dockerfile, type FromSource, originsOf, readDockerfile } from './stages.ts';
export { TEMPORARY_VOLUME } from './volumes.ts';
