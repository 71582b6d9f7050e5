//! Minimizes a set of strengthened memory orders, until no change can be dropped or weakened.

use model::memory::{Operation, Order, OrderSite, Orders};

/// The orders of each site with all at `seq_cst`.
pub(crate) fn strongest(sites: &[OrderSite]) -> Vec<Orders> {
    vec![Orders::single(Order::SeqCst); sites.len()]
}

/// The weakest orders that still pass, given that the strongest do. Fences are kept longest, since one can stand for several accesses.
pub(crate) fn weakest<E>(sites: &[OrderSite], mut passes: impl FnMut(&[Orders]) -> Result<bool, E>) -> Result<Vec<Orders>, E> {
    let mut best = strongest(sites);
    let mut adopt = |best: &mut Vec<Orders>, changes: &[(usize, Orders)]| {
        let mut tried = best.clone();
        changes.iter().for_each(|&(at, orders)| tried[at] = orders);
        let is_enough = tried == *best || (sites.iter().zip(&tried).any(|(site, orders)| site.orders != *orders) && passes(&tried)?);
        if is_enough {
            *best = tried;
        }
        Ok(is_enough)
    };
    // Most bugs need no `seq_cst`, and what has it can hide a cheaper repair.
    adopt(&mut best, &sites.iter().map(acquire_release).enumerate().collect::<Vec<_>>())?;
    let mut all: Vec<(usize, Orders)> = sites.iter().map(|site| site.orders).enumerate().collect();
    all.retain(|&(at, orders)| best[at] != orders);
    all.sort_by_key(|&(at, _)| sites[at].operation == Operation::Fence);
    let mut groups = vec![&all[..]];
    while let Some(group) = groups.pop() {
        if !adopt(&mut best, group)? && group.len() > 1 {
            let (first, second) = group.split_at(group.len() / 2);
            groups.extend([second, first]);
        }
    }
    for (at, site) in sites.iter().enumerate() {
        for orders in between(site, best[at]) {
            if adopt(&mut best, &[(at, orders)])? {
                break;
            }
        }
    }
    Ok(best)
}

fn acquire_release(site: &OrderSite) -> Orders {
    let order = [Order::AcqRel, Order::Acquire, Order::Release].into_iter().find(|&order| site.operation.allows(order));
    site.orders.join(Orders::single(order.unwrap_or(Order::SeqCst)))
}

/// The orders that a site could have between its own and `most`, the weakest first.
fn between(site: &OrderSite, most: Orders) -> Vec<Orders> {
    let pairs = Order::ALL.into_iter().flat_map(|failure| Order::ALL.map(|order| Orders { order, failure }));
    let is_valid = |orders: &Orders| match site.operation {
        // Before C++17 the failure order must not be the stronger one.
        Operation::Compare => Operation::Load.allows(orders.failure) && orders.order.join(orders.failure) == orders.order,
        operation => operation.allows(orders.order) && *orders == Orders::single(orders.order),
    };
    let is_between =
        |&orders: &Orders| orders.join(site.orders) == orders && orders.join(most) == most && ![site.orders, most].contains(&orders);
    pairs.filter(is_valid).filter(is_between).collect()
}

#[cfg(test)]
mod tests;
