// The squared error loss of regression, with its gradient.
//
// Pointers (`usize`) are byte addresses of float32 arrays, so `<< 2` turns an index into an offset. An optional
// array is absent if its address is 0.

/** Computes results [batch, 3]: (output - target)^2 / 2, 0 and the output. Unless dOutputs is 0, it becomes the gradient of the batch's mean loss. */
export function squaredError(outputs: usize, targets: usize, results: usize, dOutputs: usize, batch: i32): void {
  for (let n = 0; n < batch; n++) {
    const at = (<usize>n) << 2
    const output = load<f32>(outputs + at)
    const error = output - load<f32>(targets + at)
    store<f32>(results + 3 * at, <f32>0.5 * error * error)
    store<f32>(results + 3 * at, 0, 4)
    store<f32>(results + 3 * at, output, 8)
    if (dOutputs) store<f32>(dOutputs + at, error / <f32>batch)
  }
}
