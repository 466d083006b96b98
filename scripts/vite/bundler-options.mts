/**
 * These layers, and the extras' logic, do nothing when they are imported, so a page or thread
 * leaves out the modules that it does not use, with their schemas.
 */
export const treeshake = {
  moduleSideEffects: [
    // These only re-export, so an extra gets no more than the modules whose names it uses.
    { test: /\/src\/app\/api\//, sideEffects: false },
    {
      test: /\/src\/(cluster|engine|library|p2p)\/.*\.ts$|\/src\/extras\/(?!.*\/page\/)(own-data|models|experiments)\/.*\.ts$/,
      sideEffects: false,
    },
  ],
}

/** How long the parts of a build took says nothing to somebody who starts the lab. */
export const checks = { bundlerTimings: false }
