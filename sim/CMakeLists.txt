# The simulated world, the faults in it, and a cluster of real nodes on top.
quern_module(simworld sim/world DEPS io)
quern_module(simfaults sim/faults DEPS simworld)
quern_module(sim sim EXCEPT world faults DEPS simfaults node client)
