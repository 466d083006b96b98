// A Vulkan driver that uses another driver to compile shaders for a graphics card that this machine does not have. Functions that would run
// something on the card return at once. With COMPILE_ONLY_STATISTICS, the compiler's statistics of each pipeline go to stderr.
// COMPILE_ONLY_DRIVER names the other driver's file. gpu-drivers.mjs builds this file.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <vulkan/vulkan_core.h>

typedef void (*function)(void);
typedef function (*lookup)(void *, const char *);

static void *driver;
static lookup of_instance, of_device;

static int succeed(void) { return 0; }

/** Whether a function of Vulkan records commands, submits them, or waits for them. */
static int runs_something(const char *name) {
  static const char *names[] = {"vkBeginCommandBuffer", "vkEndCommandBuffer", "vkResetCommandBuffer", "vkResetCommandPool",
                                "vkQueueSubmit", "vkQueueSubmit2", "vkQueueSubmit2KHR", "vkQueueWaitIdle",
                                "vkDeviceWaitIdle", "vkGetFenceStatus", "vkWaitForFences", "vkResetFences"};
  if (strncmp(name, "vkCmd", 5) == 0) return 1;
  for (size_t i = 0; i < sizeof names / sizeof *names; i++)
    if (strcmp(name, names[i]) == 0) return 1;
  return 0;
}

static PFN_vkCreateDevice create_device;

/** Adds the extension that tells statistics to those that the program asks for. */
static VkResult create_telling_device(VkPhysicalDevice card, const VkDeviceCreateInfo *asked, const VkAllocationCallbacks *allocator,
                                      VkDevice *device) {
  const char *names[asked->enabledExtensionCount + 1];
  memcpy(names, asked->ppEnabledExtensionNames, asked->enabledExtensionCount * sizeof *names);
  VkDeviceCreateInfo info = *asked;
  names[info.enabledExtensionCount++] = VK_KHR_PIPELINE_EXECUTABLE_PROPERTIES_EXTENSION_NAME;
  info.ppEnabledExtensionNames = names;
  return create_device(card, &info, allocator, device);
}

/** Dawn creates one pipeline at a time. Each statistic becomes a line `name: value`. */
static VkResult create_told_pipeline(VkDevice device, VkPipelineCache cache, uint32_t count, const VkComputePipelineCreateInfo *asked,
                                     const VkAllocationCallbacks *allocator, VkPipeline *pipeline) {
  if (count != 1) return VK_ERROR_UNKNOWN;
  VkComputePipelineCreateInfo info = *asked;
  info.flags |= VK_PIPELINE_CREATE_CAPTURE_STATISTICS_BIT_KHR;
  VkResult result = ((PFN_vkCreateComputePipelines)of_device(device, "vkCreateComputePipelines"))(device, cache, 1, &info, allocator, pipeline);
  if (result != VK_SUCCESS) return result;
  PFN_vkGetPipelineExecutableStatisticsKHR tell = (PFN_vkGetPipelineExecutableStatisticsKHR)of_device(device, "vkGetPipelineExecutableStatisticsKHR");
  VkPipelineExecutableInfoKHR which = {.sType = VK_STRUCTURE_TYPE_PIPELINE_EXECUTABLE_INFO_KHR, .pipeline = *pipeline};
  uint32_t known = 0;
  tell(device, &which, &known, NULL);
  VkPipelineExecutableStatisticKHR *all = calloc(known, sizeof *all);
  for (uint32_t i = 0; i < known; i++) all[i].sType = VK_STRUCTURE_TYPE_PIPELINE_EXECUTABLE_STATISTIC_KHR;
  tell(device, &which, &known, all);
  for (uint32_t i = 0; i < known; i++)
    if (all[i].format == VK_PIPELINE_EXECUTABLE_STATISTIC_FORMAT_UINT64_KHR) fprintf(stderr, "%s: %llu\n", all[i].name, (unsigned long long)all[i].value.u64);
  free(all);
  return result;
}

static int tells(const char *name, const char *wanted) { return getenv("COMPILE_ONLY_STATISTICS") && strcmp(name, wanted) == 0; }

static function device_lookup(void *device, const char *name) {
  function found = of_device(device, name);
  if (tells(name, "vkCreateComputePipelines")) return (function)create_told_pipeline;
  return found && runs_something(name) ? (function)succeed : found;
}

static void load(void) {
  if (driver) return;
  const char *file = getenv("COMPILE_ONLY_DRIVER");
  driver = file ? dlopen(file, RTLD_NOW | RTLD_LOCAL) : NULL;
  if (!driver) {
    fprintf(stderr, "COMPILE_ONLY_DRIVER must name a Vulkan driver: %s\n", file ? dlerror() : "it is not set");
    exit(1);
  }
  of_instance = (lookup)dlsym(driver, "vk_icdGetInstanceProcAddr");
}

function vk_icdGetInstanceProcAddr(void *instance, const char *name) {
  load();
  function found = of_instance(instance, name);
  if (found && strcmp(name, "vkGetDeviceProcAddr") == 0) {
    of_device = (lookup)found;
    return (function)device_lookup;
  }
  if (found && tells(name, "vkCreateDevice")) {
    create_device = (PFN_vkCreateDevice)found;
    return (function)create_telling_device;
  }
  return found && runs_something(name) ? (function)succeed : found;
}

function vk_icdGetPhysicalDeviceProcAddr(void *instance, const char *name) {
  load();
  lookup found = (lookup)dlsym(driver, "vk_icdGetPhysicalDeviceProcAddr");
  return found ? found(instance, name) : NULL;
}

int vk_icdNegotiateLoaderICDInterfaceVersion(uint32_t *version) {
  load();
  int (*found)(uint32_t *) = (int (*)(uint32_t *))dlsym(driver, "vk_icdNegotiateLoaderICDInterfaceVersion");
  return found ? found(version) : 0;
}
