/** In the order in which they are tried. */
export const DOCKERFILES = ['Dockerfile', 'Containerfile', 'dockerfile', 'docker/Dockerfile'];
export const COMPOSE_FILES = ['compose.yaml', 'compose.yml', 'docker-compose.yaml', 'docker-compose.yml'];

/** The tracked files that `init` reads for an image. A compose file may name a Dockerfile of any such name. */
export const IMAGE_FILES = /(?:^|[/.])(?:docker|container)file(?:[.-][\w.-]+)?$|^(?:docker-)?compose\.ya?ml$/i;
