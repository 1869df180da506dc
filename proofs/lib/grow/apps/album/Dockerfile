FROM node:22
WORKDIR /app
COPY server.mjs .
CMD ["node", "server.mjs"]
