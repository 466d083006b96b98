// The softmax cross-entropy loss, with its gradient.
//
// Pointers (`usize`) are byte addresses of float32 arrays, so `<< 2` turns an index into an offset. An optional
// array is absent if its address is 0.

/**
 * Computes results [batch, 3]: cross-entropy in nats, the class with the largest logit (the first of equal ones), and its probability. Unless
 * dLogits is 0, it becomes the gradient of the batch's mean cross-entropy, in which each label gives its share `smoothing` to all classes alike.
 * Labels are bytes.
 */
export function crossEntropy(logits: usize, labels: usize, results: usize, dLogits: usize, batch: i32, classes: i32, smoothing: f32): void {
  for (let n = 0; n < batch; n++) {
    const label = <i32>load<u8>(labels + <usize>n)
    let bestClass = 0
    for (let c = 1; c < classes; c++) if (valueAt(logits, c) > valueAt(logits, bestClass)) bestClass = c
    const maxLogit = valueAt(logits, bestClass)
    let sum: f32 = 0
    for (let c = 0; c < classes; c++) {
      const power = Mathf.exp(valueAt(logits, c) - maxLogit)
      sum += power
      // The gradient needs the same powers.
      if (dLogits) store<f32>(dLogits + ((<usize>c) << 2), power)
    }
    store<f32>(results, Mathf.log(sum) - (valueAt(logits, label) - maxLogit))
    store<f32>(results, <f32>bestClass, 4)
    store<f32>(results, <f32>1 / sum, 8)
    results += 12
    if (dLogits) {
      for (let c = 0; c < classes; c++) {
        const target: f32 = (c === label ? 1 - smoothing : 0) + smoothing / <f32>classes
        store<f32>(dLogits + ((<usize>c) << 2), (valueAt(dLogits, c) / sum - target) / <f32>batch)
      }
      dLogits += (<usize>classes) << 2
    }
    logits += (<usize>classes) << 2
  }
}

function valueAt(values: usize, index: i32): f32 {
  return load<f32>(values + ((<usize>index) << 2))
}
